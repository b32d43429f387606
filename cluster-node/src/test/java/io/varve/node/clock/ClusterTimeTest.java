// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.node.clock.ClusterTime.Sample;
import io.varve.node.clock.ClusterTime.Stored;
import io.varve.node.health.NodeHealth;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterTimeTest {
    private static final long START = 1_800_000_000_000L;
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long YEAR = 365 * DAY;

    private final Map<Integer, ClusterTime> running = new TreeMap<>();
    private final Map<Integer, Stored> disks = new HashMap<>();
    private final Map<Integer, Long> errors = new HashMap<>();
    private Set<Integer> voters = Set.of(1, 2, 3);
    private long real = START;

    private long nanos() {
        return (real - START) * 1_000_000;
    }

    private long local(int node) {
        return real + errors.getOrDefault(node, 0L);
    }

    private void start(int... nodes) {
        for (int node : nodes) {
            running.put(node, new ClusterTime(node, disks.getOrDefault(node, Stored.NOTHING), nanos()));
        }
        pass(1);
    }

    private void stop(int... nodes) {
        for (int node : nodes) {
            ClockReading last = running.remove(node).reading();
            disks.put(node, new Stored(last.millis(), last.gaps(), last.stepsBack(), false));
        }
    }

    private void pass(long seconds) {
        for (long i = 0; i < seconds; i++) {
            real += 1_000;
            running.forEach((voter, theirs) -> running.values()
                    .forEach(own ->
                            own.onSample(voter, Sample.of(theirs.reading(), local(voter), nanos()), nanos(), nanos())));
            running.forEach((node, time) -> time.tick(voters, local(node), nanos()));
        }
    }

    /** Lets time pass without ticks on the nodes that keep running. */
    private void skip(long millis) {
        real += millis;
    }

    private void jumpAll(long millis) {
        voters.forEach(node -> errors.put(node, millis));
        pass(1);
    }

    private long now(int node) {
        return running.get(node).reading().now(local(node), nanos());
    }

    private Ages ages(int node) {
        return running.get(node).reading().ages(local(node), nanos());
    }

    private List<String> warnings(int node) {
        var health = new NodeHealth();
        ClockReading reading = running.get(node).reading();
        new ClockReports(health).update(reading, 0, reading.offsetMillis(local(node), nanos()), true);
        return health.warnings().stream().map(NodeHealth.Warning::message).toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {365, -30})
    void shouldIgnoreAndNameOneWrongClockOfThree(long days) {
        start(1, 2, 3);
        errors.put(3, days * DAY);
        pass(15);
        assertThat(now(3)).isEqualTo(real);
        assertThat(ages(3)).isEqualTo(Ages.at(real));
        assertThat(warnings(1)).isEmpty();
        assertThat(warnings(3))
                .singleElement()
                .asString()
                .startsWith(days > 0 ? "its clock is 365 days ahead of" : "its clock is 30 days behind");

        stop(3);
        pass(100);
        start(3);
        assertThat(ages(3)).isEqualTo(Ages.at(real));

        errors.clear();
        assertThat(warnings(3)).isEmpty();
    }

    @Test
    void shouldKeepTheTimeAndNameBothVotersWhenOneIsDownAndAnotherJumps() {
        start(1, 2, 3);
        stop(1);
        errors.put(3, YEAR);
        pass(15);
        assertThat(List.of(ages(2), ages(3))).containsOnly(Ages.at(real));
        assertThat(warnings(2)).singleElement().asString().contains("differ by 365 days");
        assertThat(warnings(3)).hasSize(1);
    }

    @Test
    void shouldAgeOldDataAtDoubleSpeedAndNewDataNormallyAfterAllClocksJump() {
        start(1, 2, 3);
        long before = now(1);
        jumpAll(YEAR);
        long after = now(1);
        pass(60);
        assertThat(after).isEqualTo(before + YEAR + 1_000);
        assertThat(ages(2).of(before)).isEqualTo(121_000);
        assertThat(ages(2).of(after)).isEqualTo(60_000);

        jumpAll(0);
        assertThat(ages(2)).isEqualTo(Ages.at(real));
    }

    @Test
    void shouldKeepWhatASingleNodeStampedWhileItsClockWasBehind() {
        voters = Set.of(1);
        start(1);
        jumpAll(-30 * DAY);
        long stamp = now(1);
        jumpAll(0);
        pass(10);
        assertThat(stamp).isLessThan(START - 29 * DAY);
        assertThat(ages(1).of(stamp)).isEqualTo(21_000);
    }

    @Test
    void shouldKeepWhatWasStampedInThePastWhenANodeThatMissedItRestartsFirst() {
        start(1, 2, 3);
        stop(3);
        jumpAll(-30 * DAY);
        pass(6);
        long stamp = now(1);
        stop(1, 2);
        errors.clear();
        start(3, 1);
        assertThat(ages(3).of(stamp)).isLessThan(5_000);
    }

    @Test
    void shouldAgeOnlyNewDataAfterTheProcessWasSuspended() {
        voters = Set.of(1);
        start(1);
        long before = now(1);
        skip(3 * DAY);
        assertThat(ages(1).of(before)).isEqualTo(1_000);
        pass(1);
        long after = now(1);
        pass(2);
        assertThat(ages(1).of(before)).isEqualTo(5_000);
        assertThat(ages(1).of(after)).isEqualTo(2_000);
    }

    @Test
    void shouldCountTheDowntimeOfTheClusterAsAGapUntilAnOperatorClearsIt() {
        start(1, 2, 3);
        long before = now(1);
        stop(1, 2, 3);
        skip(DAY);
        start(1);
        assertThat(ages(1)).isEqualTo(Ages.UNKNOWN);
        start(2, 3);
        assertThat(ages(1).of(before)).isLessThan(5_000);

        stop(1);
        disks.put(1, Stored.CLEARED);
        start(1);
        assertThat(ages(1)).isEqualTo(Ages.at(real));
    }

    @Test
    void shouldCopyTheGapsToANewlyFormattedNode() {
        start(1, 2, 3);
        long before = now(1);
        jumpAll(YEAR);
        running.remove(3);
        start(3);
        assertThat(ages(3).of(before)).isLessThan(5_000);
    }

    @Test
    void shouldContinueFromTheStoredTimeWhileTheClockIsUnset() {
        voters = Set.of(1);
        start(1);
        stop(1);
        errors.put(1, -START);
        start(1);
        pass(10);
        assertThat(ages(1)).isEqualTo(Ages.at(real));
    }

    @Test
    void shouldAcceptEveryTimestampThatSomeClockSupports() {
        start(1, 2, 3);
        stop(1, 2, 3);
        skip(DAY);
        errors.put(2, -DAY * 3 / 4); // The stored time cannot show that this clock is wrong.
        start(1, 2);
        ClockReading lagging = running.get(2).reading();
        assertThat(now(2)).isLessThan(real - DAY / 2);
        assertThat(lagging.nearest(real, local(2), nanos())).isEqualTo(real);
        assertThat(lagging.nearest(real + DAY, local(2), nanos())).isEqualTo(real);
    }

    @Test
    void shouldDiscardASampleThatTookLongerThanASecond() {
        var time = new ClusterTime(1, Stored.NOTHING, 0);
        long late = ClusterTime.ROUND_TRIP_MAX_NANOS + 1;
        time.onSample(2, new Sample(START, 0, List.of(), 0, false), 0, late);
        assertThat(time.tick(voters, START, late).isSettled()).isFalse();
    }
}
