// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

/** The source of time for event loops, and for everything else in a node (K1). */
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

    /** Returns the ages by which old data is deleted. */
    default Ages ages() {
        return Ages.at(currentTimeMillis());
    }

    /** Returns the time nearest to a client's timestamp that could be the right one now, which matters while clocks disagree (K8). */
    default long nearestMillis(long timestampMillis) {
        return currentTimeMillis();
    }
}
