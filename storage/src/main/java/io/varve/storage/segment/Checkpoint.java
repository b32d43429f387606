// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

/**
 * One log's entry in the checkpoint file.
 *
 * <p>Invariant: {@code highWatermark <= recoveryPoint}. Both cover only flushed records, so a log that ends below either has lost durable
 * data, and not just the unflushed tail that a power loss may remove. The recovery point is a batch boundary. It is below the log start
 * offset only during a truncation to that offset.
 *
 * <p>A negative recovery point means that the log is being reset to its start offset. Recovery then deletes any remaining files, and the
 * result is an empty, undamaged log.
 *
 * <p><i>Immutable.</i>
 */
public record Checkpoint(long highWatermark, long recoveryPoint, long logStartOffset) {
    /** The checkpoint of a log that the file does not list. */
    public static final Checkpoint NONE = new Checkpoint(0, 0, 0);

    private static final long RESET_IN_PROGRESS = -1;

    static Checkpoint ofReset(long toOffset) {
        return new Checkpoint(toOffset, RESET_IN_PROGRESS, toOffset);
    }

    public boolean isReset() {
        return recoveryPoint < 0;
    }
}
