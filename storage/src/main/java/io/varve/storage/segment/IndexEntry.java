// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

/**
 * A batch begins at this offset and file position, and no earlier record of the segment is newer than {@code newestBefore}.
 *
 * <p><i>Immutable.</i>
 */
public record IndexEntry(long offset, int position, long newestBefore) {}
