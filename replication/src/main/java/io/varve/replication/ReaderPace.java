// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * Decides when one reader of the files pauses for the {@link BackgroundPace}. Before it pauses again, it may gain twice the lag that its previous pause has
 * cost, so the pace leaves it twice the speed of its partition's producers. Its first read never causes a pause. <i>Confined to the partition loop.</i>
 */
final class ReaderPace {

    private final BackgroundPace shared;
    private long targetLag; // The reader pauses only below it.
    private long peakLag; // the largest lag since the target was reached
    private long resumeNanos;
    private boolean mustPause;
    private boolean hasPaused;

    ReaderPace(BackgroundPace shared) {
        this.shared = shared;
    }

    /** Records a read from the files, which has left the reader this many offsets behind. */
    void read(int bytes, long lag, long nowNanos) {
        // If a pause has raised the lag, the target falls by as much. If a slow consumer has, the target rises with it.
        if (lag > peakLag) {
            targetLag += hasPaused ? peakLag - lag : lag - peakLag;
            peakLag = lag;
        }
        boolean hasGained = lag > 0 && lag < targetLag;
        if (hasGained || lag <= 0) {
            targetLag = lag;
            peakLag = lag;
        }
        long pauseNanos = shared.charge(bytes, hasGained ? BackgroundPace.MAX_PAUSE_NANOS : 0);
        mustPause = pauseNanos > 0;
        hasPaused = false;
        resumeNanos = nowNanos + pauseNanos;
    }

    /** Records that the reader has reached the tail cache. */
    void caughtUp() {
        targetLag = 0;
        peakLag = 0;
        mustPause = false;
        hasPaused = false;
    }

    /** Returns how long to pause before the next read from the files, and counts that pause as taken. */
    long takePauseNanos(long nowNanos) {
        long nanos = mustPause ? Math.max(0, resumeNanos - nowNanos) : 0;
        mustPause = false;
        hasPaused |= nanos > 0;
        return nanos;
    }
}
