// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * Offsets that a log in service cannot read (H1). A hole without offsets stands for the producer snapshot at the log start offset, which no
 * replay can rebuild (P41). <i>Immutable.</i>
 *
 * @param detail names the file, the position and the fault
 */
public record Hole(long baseOffset, long endOffset, String detail) {
    public boolean isStartSnapshot() {
        return baseOffset == endOffset;
    }
}
