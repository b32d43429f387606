// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

/** The source of time for event loops. */
public interface LoopClock {
    /** The system's clocks. */
    LoopClock SYSTEM = new LoopClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    };

    /** Returns a monotonic time for deadlines. Only differences are meaningful. */
    long nanoTime();

    /** Returns the wall-clock time for record timestamps, in milliseconds since 1970. */
    long currentTimeMillis();
}
