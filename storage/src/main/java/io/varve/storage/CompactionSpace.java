// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import org.jspecify.annotations.Nullable;

/** The disk space that compaction, repair and erasure may use for scratch files and new segments (H16). <i>Thread-safe.</i> */
public interface CompactionSpace {
    /** A disk that has room for everything. */
    CompactionSpace UNLIMITED = new CompactionSpace() {
        @Override
        public boolean isFull() {
            return false;
        }

        @Override
        public long reservableBytes() {
            return Long.MAX_VALUE;
        }

        @Override
        public Reservation reserve(long bytes) {
            return () -> {};
        }
    };

    /** Space that a pass may write until it closes the reservation, which it does once. */
    interface Reservation extends AutoCloseable {
        @Override
        void close();
    }

    /** Returns whether the disk refuses appends. A pass is then due whatever the dirty ratio. */
    boolean isFull();

    /** Returns the most that {@link #reserve} would grant now. */
    long reservableBytes();

    /** Reserves space, or returns null if there is not enough. */
    @Nullable
    Reservation reserve(long bytes);
}
