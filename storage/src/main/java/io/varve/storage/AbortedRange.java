// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * An aborted transaction in one log: the producer's batches from {@code firstOffset} up to its marker (T17). <i>Immutable.</i>
 *
 * @param markerOffset the offset of the abort marker
 */
public record AbortedRange(long producerId, long firstOffset, long markerOffset) {}
