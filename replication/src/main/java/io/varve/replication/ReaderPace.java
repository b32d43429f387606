// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * Decides when one reader of the files pauses for the {@link BackgroundPace}. It pauses only after a read that leaves it closer to the end of the log than
 * it was before its previous pause, so the pace never makes its lag grow. <i>Confined to the partition loop.</i>
 */
final class ReaderPace {

    private final BackgroundPace shared;
    private long smallestLag = Long.MAX_VALUE;
    private long resumeNanos;
    private boolean mustPause;

    ReaderPace(BackgroundPace shared) {
        this.shared = shared;
    }

    /** Records a read from the files, which has left the reader this many offsets behind. */
    void read(int bytes, long lag, long nowNanos) {
        boolean hasGained = lag > 0 && lag < smallestLag;
        long pauseNanos = shared.charge(bytes, hasGained ? BackgroundPace.MAX_PAUSE_NANOS : 0);
        mustPause = pauseNanos > 0;
        resumeNanos = nowNanos + pauseNanos;
        smallestLag = Math.min(lag, smallestLag);
        if (lag <= 0) {
            caughtUp();
        }
    }

    /** Records that the reader has left the files. If it falls behind again, its next backlog is paced from the start. */
    void caughtUp() {
        smallestLag = Long.MAX_VALUE;
        mustPause = false;
    }

    /** Returns how long to pause before the next read from the files, and counts that pause as taken. */
    long takePauseNanos(long nowNanos) {
        long nanos = mustPause ? Math.max(0, resumeNanos - nowNanos) : 0;
        mustPause = false;
        return nanos;
    }
}
