// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.storage.CompactionSpace;
import io.varve.storage.LogException;
import org.jspecify.annotations.Nullable;

/**
 * Gives compaction, repair and erasure their space from the {@link DiskWatch} (H16). It measures the disk before each decision, because a pass writes and frees whole
 * segments between two periodic checks. <i>Thread-safe.</i>
 */
public record CompactionDisk(DiskWatch watch, Check check) implements CompactionSpace {
    /** Updates the watch with the current free space. */
    public interface Check {
        void run() throws LogException;
    }

    @Override
    public boolean isFull() {
        return watch.now().state() == DiskWatch.State.FULL;
    }

    @Override
    public long reservableBytes() {
        measure();
        return watch.reservableBytes();
    }

    @Override
    public @Nullable Reservation reserve(long bytes) {
        measure();
        return watch.reserve(bytes);
    }

    private void measure() {
        try {
            check.run();
        } catch (LogException e) {
            // The previous measurement applies, and the periodic check reports the failure.
        }
    }
}
