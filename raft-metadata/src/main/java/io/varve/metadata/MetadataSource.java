// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.image.MetadataImage;

/**
 * The source of a node's metadata: the metadata log on a voter, and a voter's feed on any other node.
 * <i>Thread-safe.</i>
 */
public interface MetadataSource {

    /** Returns the newest image on this node. Its index never decreases. */
    MetadataImage image();

    /**
     * Adds a listener. It first receives {@link MetadataListener#onImageReset} with the current image, and then every
     * later change.
     */
    void listen(MetadataListener listener);

    /**
     * Signals that another node already acts on this metadata index, so this node needs it soon. A voter ignores the
     * call, because it receives every entry anyway.
     */
    default void wanted(long index) {}
}
