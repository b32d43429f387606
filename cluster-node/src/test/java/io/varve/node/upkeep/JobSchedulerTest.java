// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.upkeep.DiskWatch.State;
import io.varve.node.upkeep.Job.Kind;
import io.varve.node.upkeep.JobScheduler.Rate;
import io.varve.node.upkeep.JobScheduler.Turn;
import io.varve.replication.BackgroundPace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobSchedulerTest {

    private static final long SECOND = 1_000_000_000L;

    private record Named(String name) implements Job {
        @Override
        public Progress step(long maxBytes) {
            throw new AssertionError("the scheduler runs no job itself");
        }
    }

    private final JobScheduler scheduler = new JobScheduler(2, new BackgroundPace(() -> 0));
    private State disk = State.OK;
    private long now = -5 * SECOND;

    private Job add(String name, Kind kind, Rate rate) {
        Job job = new Named(name);
        scheduler.add(job, kind, rate, now);
        return job;
    }

    /** Lets time pass until a turn begins. */
    private Turn next() {
        for (int waits = 0; waits < 1000; waits++) {
            Turn turn = scheduler.next(now, disk);
            if (turn != null) {
                return turn;
            }
            now += scheduler.waitNanos(now, disk);
        }
        throw new AssertionError("no turn began");
    }

    @Test
    void shouldGiveFreePlacesToTheMostUrgentJobs() {
        Job scrub = add("scrub", Kind.SCRUB, null);
        Job users = add("users", Kind.COMPACTION, null);
        Job internal = add("internal", Kind.INTERNAL_COMPACTION, null);

        Turn first = next();
        assertThat(List.of(first.job(), next().job())).containsExactly(internal, users);
        assertThat(scheduler.next(now, disk)).isNull();

        scheduler.ended(first, new Job.Completed(0, Duration.ofSeconds(15)), now);
        assertThat(next().job()).isEqualTo(scrub);
    }

    @Test
    void shouldKeepTheJobsOfOneRateBelowItTogether() {
        Rate rate = new Rate(() -> 1000);
        add("compaction", Kind.COMPACTION, rate);
        add("erasure", Kind.ERASURE, rate);
        long began = now;

        for (long bytes = 0; bytes < 10_000; ) {
            Turn turn = next();
            bytes += turn.maxBytes();
            scheduler.ended(turn, new Job.Moved(turn.maxBytes(), 0), now);
        }

        assertThat((now - began) / 1e9).isBetween(9.8, 10.0);
    }

    @Test
    void shouldNoticeAHigherRateWithinASecond() {
        long[] limit = {10};
        add("scrub", Kind.SCRUB, new Rate(() -> limit[0]));
        scheduler.ended(next(), new Job.Completed(1 << 20, Duration.ZERO), now);
        now += scheduler.waitNanos(now, disk);
        assertThat(scheduler.next(now, disk)).isNull();
        assertThat(scheduler.waitNanos(now, disk)).isEqualTo(SECOND);

        limit[0] = 1 << 30;

        assertThat(scheduler.next(now, disk)).isNotNull();
    }

    @Test
    void shouldDoubleThePauseAfterEachFailureUntilWorkIsCompleted() {
        add("repair", Kind.REPAIR, null);
        List<Long> pausesMillis = new ArrayList<>();

        for (int step = 0; step < 9; step++) {
            scheduler.ended(next(), step == 7 ? new Job.Completed(0, Duration.ZERO) : new Job.Stalled(), now);
            pausesMillis.add(scheduler.waitNanos(now, disk) / 1_000_000);
        }

        assertThat(pausesMillis).containsExactly(100L, 200L, 400L, 800L, 1600L, 3200L, 3200L, 0L, 100L);
    }

    @Test
    void shouldSuspendErasureAndShrinkSegmentsWhileTheDiskIsFull() { // H15, H23
        Job erasure = add("erasure", Kind.ERASURE, null);
        Job shrinking = add("shrinking", Kind.SHRINKING, null);
        scheduler.ended(next(), new Job.Moved(1, 0), now);

        disk = State.FULL;

        assertThat(next()).extracting(Turn::job, Turn::suspends).containsExactly(erasure, true);
        assertThat(next()).extracting(Turn::job, Turn::suspends).containsExactly(shrinking, false);
    }

    @Test
    void shouldSuspendARemovedJobOnlyAfterItsStep() {
        Job job = add("compaction", Kind.COMPACTION, null);
        Turn step = next();
        scheduler.remove(job);
        assertThat(scheduler.next(now, disk)).isNull();

        scheduler.ended(step, new Job.Moved(1, 0), now);
        Turn suspension = next();
        assertThat(suspension.suspends()).isTrue();
        assertThat(scheduler.has(job)).isTrue();

        scheduler.ended(suspension, new Job.Stalled(), now);
        assertThat(scheduler.next(now, disk)).isNull();
        assertThat(scheduler.has(job)).isFalse();
    }

    @Test
    void shouldRunNothingOnAnOfflineDisk() { // P36
        add("scrub", Kind.SCRUB, null);
        assertThat(scheduler.next(now, State.OFFLINE)).isNull();
    }
}
