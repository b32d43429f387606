// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;

/**
 * Receives the changes to a node's metadata, one call at a time, in log order. It is called on the thread that applies
 * the changes, so an implementation must only enqueue work and never block.
 */
public interface MetadataListener {

    /** Called after each applied command, including one that changed nothing but the log position. */
    default void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {}

    /** Called when {@code image} replaces all earlier state. The deltas that led to it are not available. */
    default void onImageReset(MetadataImage image) {}
}
