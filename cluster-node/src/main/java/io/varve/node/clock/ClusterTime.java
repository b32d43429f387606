// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Ages;
import io.varve.loop.Ages.Gap;
import io.varve.node.clock.ClockReading.Range;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides what time it is. Cluster time advances with the monotonic clock, and moves only if a majority of the voters' wall clocks
 * contradicts it, so a wrong minority changes nothing. A wrong majority cannot be told from a real jump. Cluster time then follows it, but
 * records the skipped period as a gap, in which nothing ages. The gaps close by one second per second, so nothing ages more than twice as
 * fast as real time.
 *
 * <p>This is a pure core: both clocks are arguments. <i>Confined to one loop.</i>
 */
public final class ClusterTime {
    /** K2: the limits of a sample's round trip and age. */
    static final long ROUND_TRIP_MAX_NANOS = 1_000_000_000L;

    private static final long SAMPLE_NANOS = 5_000_000_000L;

    /** A voter that answers has a sample of at most this age. */
    private static final long ANSWERING_NANOS = 2_000_000_000L;

    /** K5: a tick that is this late shows that the process was suspended. */
    private static final long LATE_MILLIS = 10_000;

    /** Cluster time may be this far outside the range, so that rounding does not add up to gaps. */
    private static final long TOLERANCE_MILLIS = 100;

    /** Two nodes' records of one gap differ by up to this much, because their samples differ in age. */
    private static final long MISSED_MILLIS = 1_500;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final int self;
    private final boolean copiesGaps;
    private final Map<Integer, Received> samples = new TreeMap<>();
    private final Set<Copy> copies = new HashSet<>();
    private ClockReading reading;
    private long clearedMillis; // The gaps that end before it are not copied.

    /**
     * What a node stores about the time (K6).
     *
     * @param millis the cluster time, or 0 if none is stored
     * @param isCleared whether an operator has cleared the gaps, in which case those of the voters are not copied
     */
    public record Stored(long millis, List<Gap> gaps, long stepsBack, boolean isCleared) {
        public static final Stored NOTHING = new Stored(0, List.of(), 0, false);
        public static final Stored CLEARED = new Stored(0, List.of(), 0, true);
    }

    /**
     * A voter's answer (K2).
     *
     * @param wallMillis its uncorrected wall clock
     * @param clusterMillis its cluster time, or 0 if it has none yet
     */
    public record Sample(long wallMillis, long clusterMillis, List<Gap> gaps, long stepsBack, boolean isSettled) {
        public static Sample of(ClockReading reading, long localMillis, long nowNanos) {
            return new Sample(
                    reading.localOrStored(localMillis, nowNanos),
                    reading.millisAt(nowNanos),
                    reading.gaps(),
                    reading.stepsBack(),
                    reading.isSettled());
        }
    }

    /** The voter read its clocks at some moment between both monotonic times. */
    private record Received(Sample sample, long sentNanos, long receivedNanos) {
        long earliest(long millis, long nowNanos) {
            return millis + (nowNanos - receivedNanos) / NANOS_PER_MILLI;
        }

        long latest(long millis, long nowNanos) {
            return millis + (nowNanos - sentNanos) / NANOS_PER_MILLI;
        }
    }

    /** A voter's gap that this node has copied. Copying it again would keep it from closing. */
    private record Copy(int voter, long endMillis) {}

    public ClusterTime(int self, Stored stored, long nowNanos) {
        this.self = self;
        this.copiesGaps = !stored.isCleared();
        this.reading =
                new ClockReading(stored.millis(), nowNanos, stored.gaps(), stored.stepsBack(), false, null); // K4
    }

    public ClockReading reading() {
        return reading;
    }

    public void onSample(int voter, Sample sample, long sentNanos, long nowNanos) {
        if (nowNanos - sentNanos <= ROUND_TRIP_MAX_NANOS) { // K2
            samples.put(voter, new Received(sample, sentNanos, nowNanos));
        }
    }

    /** @param voters whose clocks count; only this node, if it must not ask the others */
    public ClockReading tick(Set<Integer> voters, long localMillis, long nowNanos) {
        samples.put(self, new Received(Sample.of(reading, localMillis, nowNanos), nowNanos, nowNanos));
        samples.keySet().retainAll(voters);
        samples.values().removeIf(one -> nowNanos - one.receivedNanos > SAMPLE_NANOS);
        Range range = range(voters.size() / 2 + 1, nowNanos);
        advance(nowNanos, range);
        if (range != null) {
            if (!reading.isSettled()) {
                settle(range, voters.size() / 2 + 1);
            }
            clamp(range);
            follow(range, voters.size() / 2 + 1);
            coverMissedStepsBack();
        }
        return reading;
    }

    /** K3 */
    private @Nullable Range range(int majority, long nowNanos) {
        Collection<Received> all = samples.values();
        if (all.size() < majority) {
            return null;
        }
        long[] reached = all.stream()
                .mapToLong(one -> one.earliest(one.sample.wallMillis, nowNanos))
                .sorted()
                .toArray();
        long[] notPassed = all.stream()
                .mapToLong(one -> one.latest(one.sample.wallMillis, nowNanos))
                .sorted()
                .toArray();
        return new Range(reached[all.size() - majority], notPassed[majority - 1]);
    }

    private void advance(long nowNanos, @Nullable Range range) {
        long elapsed = Math.max(0, nowNanos - reading.nanos()) / NANOS_PER_MILLI;
        long millis = reading.millisAt(nowNanos);
        List<Gap> gaps = elapsed > LATE_MILLIS && millis != 0 // K5
                ? Gaps.union(reading.gaps(), List.of(new Gap(reading.millis() + ClockReading.AGING_MILLIS, millis)))
                : Gaps.shrunk(reading.gaps(), elapsed);
        long nanos = reading.nanos() + elapsed * NANOS_PER_MILLI; // This carries the fraction of a millisecond.
        reading = new ClockReading(millis, nanos, gaps, reading.stepsBack(), reading.isSettled(), range);
    }

    /**
     * K6: takes over what the voters know. If one of them has kept the time, this node's downtime is no gap. Otherwise the gap begins at the
     * earliest stored time, because that node may have stamped records with it.
     */
    private void settle(Range range, int majority) {
        long nanos = reading.nanos();
        long running = 0;
        long stored = reading.millis() == 0 ? Long.MAX_VALUE : reading.millis();
        List<Gap> gaps = reading.gaps();
        for (Received one : samples.values()) {
            if (copiesGaps && one.sample.clusterMillis != 0) {
                long theirs = clusterMillis(one);
                running = one.sample.isSettled ? Math.max(running, theirs) : running;
                stored = Math.min(stored, theirs);
                gaps = Gaps.union(gaps, one.sample.gaps);
            }
        }
        long millis = running != 0 ? running : stored != Long.MAX_VALUE ? stored : range.earliestMillis();
        clearedMillis = copiesGaps ? 0 : millis;
        reading = new ClockReading(millis, nanos, Gaps.until(gaps, millis), reading.stepsBack(), true, range);
        if (running == 0) {
            skipDowntime(range, majority);
        }
    }

    /**
     * K4: a clock that is behind the resumed time is known to be wrong, so it is counted as agreeing with the others. Otherwise it would keep
     * the resumed time in the range, and cluster time would lag by the downtime.
     */
    private void skipDowntime(Range range, int majority) {
        long[] reached = samples.values().stream()
                .mapToLong(one -> one.earliest(one.sample.wallMillis, reading.nanos()))
                .map(millis -> isBehind(millis, reading.millis()) ? Long.MAX_VALUE : millis)
                .sorted()
                .toArray();
        clamp(new Range(Math.min(reached[reached.length - majority], range.latestMillis()), range.latestMillis()));
    }

    /** K3, K5 */
    private void clamp(Range range) {
        long millis = reading.millis();
        if (millis < range.earliestMillis() - TOLERANCE_MILLIS) {
            var skipped = new Gap(millis, range.earliestMillis());
            move(range.earliestMillis(), Gaps.union(reading.gaps(), List.of(skipped)));
        } else if (millis > range.latestMillis() + TOLERANCE_MILLIS) {
            move(range.latestMillis(), Gaps.until(reading.gaps(), range.latestMillis()));
            if (isBehind(reading.millis(), millis)) {
                reading = reading.withStepsBack(reading.stepsBack() + 1); // K14
            }
        }
    }

    /**
     * K6: keeps the nodes together, because each judges the timestamps of the others. A wide range can hold several cluster times, of
     * which the latest prevails. A node that was cut off copies the gaps that it has missed, but not those of one node's suspension.
     */
    private void follow(Range range, int majority) {
        Set<Copy> current = new HashSet<>();
        long stepsBack = reading.stepsBack();
        samples.forEach((voter, one) -> {
            long theirs = clusterMillis(one);
            if (voter == self || !one.sample.isSettled || theirs > range.latestMillis() + TOLERANCE_MILLIS) {
                return;
            }
            clamp(new Range(theirs, Long.MAX_VALUE / 2));
            for (Gap gap : one.sample.gaps) {
                var copy = new Copy(voter, gap.endMillis());
                current.add(copy);
                boolean isReal = gap.endMillis() > clearedMillis
                        && (one.sample.stepsBack > stepsBack || votersWithout(gap) < majority);
                if (isReal && copies.add(copy) && outside(reading.gaps(), gap) > MISSED_MILLIS) {
                    move(reading.millis(), Gaps.until(Gaps.union(reading.gaps(), List.of(gap)), reading.millis()));
                }
            }
            if (!isBehind(theirs, reading.millis())) {
                reading = reading.withStepsBack(Math.max(reading.stepsBack(), one.sample.stepsBack)); // K14
            }
        });
        copies.retainAll(current);
    }

    /**
     * K14: a cluster time that is behind has usually been standing still, on a node that was down or asleep. If it has taken a step back that
     * a voter with the present time has missed, it may have stamped records since, and the period up to the present is a gap.
     */
    private void coverMissedStepsBack() {
        long earliest = Long.MAX_VALUE;
        long seenByAll = Long.MAX_VALUE;
        for (Received one : samples.values()) {
            if (one.sample.isSettled && !isBehind(clusterMillis(one), reading.millis())) {
                seenByAll = Math.min(seenByAll, one.sample.stepsBack);
            }
        }
        for (Received one : samples.values()) {
            if (one.sample.stepsBack > seenByAll) {
                earliest = Math.min(earliest, clusterMillis(one));
            }
        }
        if (isBehind(earliest, reading.millis())) {
            move(reading.millis(), Gaps.union(reading.gaps(), List.of(new Gap(earliest, reading.millis()))));
        }
    }

    private long clusterMillis(Received one) {
        return one.earliest(one.sample.clusterMillis, reading.nanos());
    }

    private static boolean isBehind(long millis, long otherMillis) {
        return millis < otherMillis - MISSED_MILLIS;
    }

    /** Counts the voters that have seen most of this period pass. One that has stopped answering may have recorded the gap since. */
    private long votersWithout(Gap gap) {
        return samples.values().stream()
                .filter(one -> one.sample.isSettled && reading.nanos() - one.receivedNanos <= ANSWERING_NANOS)
                .filter(one -> outside(one.sample.gaps, gap) > gap.lengthMillis() / 2)
                .count();
    }

    /** Returns how much of a period lies outside these gaps. */
    private static long outside(List<Gap> gaps, Gap period) {
        return new Ages(period.endMillis(), gaps).of(period.startMillis());
    }

    private void move(long millis, List<Gap> gaps) {
        reading = new ClockReading(millis, reading.nanos(), gaps, reading.stepsBack(), true, reading.range());
    }
}
