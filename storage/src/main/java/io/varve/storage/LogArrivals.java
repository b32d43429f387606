// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.loop.Ages;
import io.varve.storage.Arrivals.Span;
import java.util.List;

/**
 * Measures the {@link Arrivals} of one log, and limits retention by them (K11, K12). An append only lowers the oldest timestamp, and the next
 * {@link #note} makes a span of it. Nothing is written before an acknowledgement, because a batch that no span covers does not age.
 *
 * <p>{@link #known}, {@link #effective} and {@link #retentionStart} are <i>thread-safe</i>. The other methods are <i>confined to the partition loop</i>.
 */
public final class LogArrivals {
    /** Timely spans are merged if that delays an expiry by at most this, and by at most a hundredth of the retention. */
    private static final long TOLERANCE_MILLIS = 60_000;

    /** Arrivals as of a leader epoch. They say nothing of later epochs, which may have reused their offsets. */
    public record Known(int leaderEpoch, Arrivals arrivals) {
        public static final Known NOTHING = new Known(0, Arrivals.NONE);
    }

    /** See {@link PartitionLog#retentionStart(Ages, long, long, long)}. */
    public interface RetentionByTimestamps {
        long start(Ages ages, long endOffset, long limitBytes, long limitMillis) throws LogException;
    }

    private final PartitionLog log;
    private volatile Known known = Known.NOTHING; // volatile: written by the loop, read by any thread
    private volatile boolean isMeasured; // volatile: set before the first append, read by any thread
    private long knownEndOffset;
    private int adoptions;

    // Of the batches that were staged above the known end.
    private long measuredFromOffset = Long.MAX_VALUE;
    private long oldestTimestamp = Long.MAX_VALUE;

    public LogArrivals(PartitionLog log) {
        this.log = log;
    }

    /** Makes ages count from the arrivals, which the caller must then {@link #note}. A tool's log has only its timestamps. */
    public void measure() {
        isMeasured = true;
    }

    /** Returns the arrivals from which ages count. */
    public Arrivals effective() {
        return isMeasured ? known().arrivals : Arrivals.BY_TIMESTAMPS;
    }

    /** Returns the arrivals that hold for the log as it is. They can reach beyond its end. */
    public Known known() {
        Known last = known;
        int lastEpoch = last.leaderEpoch;
        Arrivals valid = last.arrivals;
        List<EpochEntry> chain = log.epochChain();
        for (int i = chain.size() - 1; i >= 0 && chain.get(i).leaderEpoch() > last.leaderEpoch; i--) {
            lastEpoch = Math.max(lastEpoch, chain.get(i).leaderEpoch());
            valid = valid.below(chain.get(i).startOffset());
        }
        return new Known(lastEpoch, valid);
    }

    /** Replaces what is known. The directory calls it with the stored arrivals, before the log is used. */
    public void resume(Known next) {
        known = next;
        knownEndOffset = next.arrivals.endOffset();
    }

    public void staged(Chunk chunk) {
        if (chunk.endOffset() > knownEndOffset) {
            measuredFromOffset = Math.min(measuredFromOffset, chunk.baseOffset());
            // A batch without a timestamp expires with the next that has one.
            oldestTimestamp =
                    chunk.maxTimestamp() < 0 ? oldestTimestamp : Math.min(oldestTimestamp, chunk.maxTimestamp());
        }
    }

    /** Records that all staged batches have arrived by {@code nowMillis}, unless the cluster time is unknown (K4). */
    public void note(Ages ages, long nowMillis) {
        if (!ages.isKnown()) {
            return;
        }
        Known before = known();
        long delayMillis = measuredFromOffset <= before.arrivals.endOffset()
                ? Math.max(0, nowMillis - oldestTimestamp)
                : Arrivals.ANY_DELAY;
        long horizon = horizonMillis(log.settings());
        resume(new Known(
                before.leaderEpoch,
                before.arrivals
                        .plus(new Span(log.stagedEndOffset(), nowMillis, delayMillis))
                        .tidied(ages.cutoff(horizon), Math.min(TOLERANCE_MILLIS, horizon / 100), nowMillis)));
        measuredFromOffset = Long.MAX_VALUE;
        oldestTimestamp = Long.MAX_VALUE;
    }

    /** Returns the age beyond which the settings treat all records alike. */
    private static long horizonMillis(LogSettings settings) {
        long lagMillis = settings.compaction().enabled() ? settings.compaction().minLagMillis() : 0;
        long millis = Math.max(settings.retentionMillis(), lagMillis);
        return millis > 0 ? millis : Arrivals.ANY_DELAY;
    }

    /** Takes the arrivals of the log that this one copies in a leader epoch, and keeps its own only beyond them (K13). */
    public void adopt(int leaderEpoch, Arrivals theirs) {
        Arrivals all = theirs;
        for (Span own : known().arrivals.below(log.stagedEndOffset()).spans()) {
            all = all.plus(own);
        }
        resume(new Known(leaderEpoch, all));
        adoptions++;
    }

    /** Returns a number that changes when a leader must send its arrivals again. */
    public int adoptions() {
        return adoptions;
    }

    /** Lowers the log start that the timestamps call for to the first record that has arrived too recently. It blocks on file I/O. */
    public long retentionStart(
            RetentionByTimestamps retention, Ages ages, long endOffset, long limitBytes, long limitMillis)
            throws LogException {
        long byTimestamps = retention.start(ages, endOffset, limitBytes, limitMillis);
        if (limitMillis == LogSettings.UNLIMITED || byTimestamps <= log.logStartOffset()) {
            return byTimestamps;
        }
        long allowed = retention.start(ages, endOffset, limitBytes, LogSettings.UNLIMITED);
        for (Span span : effective().spans()) {
            if (span.millis() >= ages.cutoff(limitMillis) && span.endOffset() > allowed) {
                long delayed = Math.min(limitMillis, Arrivals.ANY_DELAY) + span.delayMillis();
                long until = Math.min(endOffset, span.endOffset());
                allowed = Math.max(allowed, retention.start(ages, until, limitBytes, delayed));
                if (allowed < span.endOffset()) {
                    break;
                }
            }
            allowed = Math.max(allowed, span.endOffset());
        }
        return Math.min(byTimestamps, allowed);
    }
}
