// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.fetch.core.FetchWorld.Topic;
import io.varve.record.FaultyBatch;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class FetchCoreTest {
    private static final Map<String, String> COMPACTED =
            Map.of("cleanup.policy", "compact", "delete.retention.ms", "20000");

    private final FetchWorld world = new FetchWorld();
    private final Topic orders = world.topic("orders", Map.of());

    @AfterEach
    void everyResponseIsReleased() {
        world.core.close();
        world.run(200);
        assertThat(world.unreleased).isZero();
    }

    private static void writeBatches(Topic topic, int count) {
        IntStream.range(0, count).forEach(i -> topic.source.write("x".repeat(FetchWorld.FETCH_BYTES)));
    }

    private void copy(String... values) {
        List.of(values).forEach(orders.source::write);
        world.settle();
        assertThat(orders.mirror.end).isEqualTo(orders.source.end);
    }

    @Test
    void shouldKeepOffsetsAcrossGapsAndALogStartInsideABatch() {
        orders.source
                .write("a")
                .write("b", "c")
                .write("d")
                .write("e")
                .compact(3)
                .trim(2);

        world.settle();

        assertThat(orders.mirror.records()).containsExactly("2=c", "4=e");
        assertThat(orders.progress().getSkippedOffsets()).isZero();
        assertThat(orders.progress().getCaughtUpMillis()).isGreaterThan(world.wallMillis() - 500);
    }

    @Test
    void shouldEndWhereAnEmptySourceLogStarts() {
        orders.source.end = 5_000_000_000L;
        orders.source.trim(5_000_000_000L);
        world.settle();

        assertThat(orders.mirror.start).isEqualTo(5_000_000_000L);
        copy("a");
        assertThat(orders.mirror.records()).containsExactly("5000000000=a");
    }

    @Test
    void shouldContinueAtTheLogEndAfterARejectedAppend() {
        writeBatches(orders, 5);
        world.rejections = 1;

        world.settle();

        assertThat(orders.mirror.records()).isEqualTo(orders.source.records());
    }

    @Test
    void shouldHaveTwoUncommittedResponsesAtMost() {
        writeBatches(orders, 5);
        world.commits = false;
        world.settle();
        assertThat(orders.appends).isEqualTo(2);

        world.commits = true;
        world.settle();
        assertThat(orders.mirror.end).isEqualTo(5);
    }

    @Test
    void shouldNotLetABacklogStarveThePartitionsOfItsConnection() {
        writeBatches(orders, 200);
        List<Topic> others = IntStream.range(0, 8)
                .mapToObj(i -> world.topic("topic-" + i, Map.of()))
                .toList();
        others.forEach(topic -> writeBatches(topic, 3));

        world.settle();

        assertThat(orders.mirror.end).isBetween(1L, 199L);
        assertThat(others).allMatch(topic -> topic.mirror.end == 3);
    }

    @Test
    void shouldHoldAResponseUntilTheProduceShareAdmitsIt() {
        orders.source.write("a");
        world.hasRoom = false;
        world.settle();
        assertThat(orders.appends).isZero();
        assertThat(world.unreleased).isEqualTo(1);

        world.hasRoom = true;
        world.core.onRoom();
        assertThat(orders.mirror.records()).containsExactly("0=a");
    }

    @Test
    void shouldFetchNothingWhileTheDiskIsFull() {
        orders.source.write("a");
        world.diskRefusal = "the disk is full";
        world.settle();

        assertThat(orders.appends).isZero();
        assertThat(orders.progress().getBlocker()).isEqualTo("the disk is full");
    }

    @Test
    void shouldCopyAtTheThrottledRate() {
        world.poolBytes = 100_000;
        IntStream.range(0, 2_000).forEach(i -> orders.source.write("x".repeat(100)));
        world.throttle(1_000);

        world.run(30_000);

        assertThat(world.core.totals().copiedBytes()).isBetween(28_000L, 32_000L);
    }

    @Test
    void shouldPauseOnlyTheTopicWhoseBatchExceedsThePool() {
        List<Topic> others = IntStream.range(0, 8)
                .mapToObj(i -> world.topic("topic-" + i, Map.of()))
                .toList();
        copy("a");
        orders.source.write("x".repeat(world.poolBytes));
        others.forEach(topic -> writeBatches(topic, 3));

        world.run(8_000);

        assertThat(orders.pause()).contains(PauseReason.UNUSABLE_BATCH);
        assertThat(others)
                .allMatch(topic -> topic.mirror.end == 3 && topic.pause().isEmpty());
    }

    @Test
    void shouldCopyUpToADamagedBatchAndThenPause() {
        orders.source.write("a").write("b").batches.get(1).put(65, (byte) 99);

        world.settle();

        assertThat(orders.mirror.records()).containsExactly("0=a");
        assertThat(orders.pause()).contains(PauseReason.UNUSABLE_BATCH);
    }

    @Test
    void shouldReportAnUnreachableSourceUntilItAnswers() {
        copy("a");

        world.outage(2_000, () -> {
            assertThat(world.core.progress().getSourceErrorReason()).isEqualTo("UNREACHABLE");
            assertThat(world.core.totals().lagMillis()).isGreaterThanOrEqualTo(2_000);
            orders.source.write("b");
        });

        assertThat(orders.mirror.records()).containsExactly("0=a", "1=b");
        assertThat(world.core.progress().getSourceError()).isEmpty();
        assertThat(orders.progress().getNote()).isEmpty();
    }

    @Test
    void shouldReadTheLastBatchOnlyOnceWhileTheSourceIsDown() {
        copy("a");
        int reads = orders.reads;

        world.outage(30_000, () -> {});

        assertThat(orders.reads).isEqualTo(reads + 1);
    }

    @Test
    void shouldPauseIfTheSourceRewroteTheLastBatchBehindASilentReconnect() {
        copy("a", "b");

        world.connection++;
        orders.source.truncate(1).write("other").write("c");
        world.settle();

        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
        assertThat(orders.mirror.records()).containsExactly("0=a", "1=b");
    }

    @Test
    void shouldPauseIfTheSameBrokerRewroteTheLastBatchInANewEpoch() { // X5
        copy("a", "b");
        orders.sourceEpoch++;
        orders.source.truncate(1).write("other").write("c");

        world.settle();

        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
        assertThat(orders.mirror.records()).containsExactly("0=a", "1=b");
    }

    @Test
    void shouldNotTakeTheLowerEndOfADeposedLeaderForADivergence() {
        orders.sourceEpoch = 5;
        copy("a", "b");

        world.outage(500, () -> {
            orders.sourceEpoch = 4;
            orders.source.truncate(1);
        });
        assertThat(orders.progress().getBlocker()).isEqualTo("the source reports leader epoch 4 after 5");
        assertThat(orders.pause()).isEmpty();

        world.run(FetchWorld.SILENCE_MILLIS); // By now it is a source that was restored from an older copy.
        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
    }

    @Test
    void shouldPauseIfTheSourceRewroteTheLastBatchWhileNothingWasFetched() {
        copy("a", "b");
        world.diskRefusal = "the disk is full";
        world.run(FetchWorld.SILENCE_MILLIS + 500);

        orders.source.truncate(1).write("other").write("c");
        world.diskRefusal = null;
        world.settle();

        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
    }

    @Test
    void shouldPauseIfTheSourceEndsEarlier() {
        copy("a", "b");

        world.outage(500, () -> orders.source.truncate(1));

        assertThat(orders.mode().pause().orElseThrow().message())
                .startsWith("partition orders:0 ends at offset 2 here, but at 1 on the source");
    }

    @Test
    void shouldPauseIfABatchOfTheSourceSpansTheLogEnd() {
        copy("a", "b");

        world.outage(500, () -> orders.source.truncate(1).write("b", "c"));

        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
        assertThat(orders.mirror.end).isEqualTo(2);
    }

    @Test
    void shouldContinueWithANoteIfTheLastBatchWasCompactedAway() {
        copy("a", "b");

        world.outage(500, () -> orders.source.write("c").compact(1));

        assertThat(orders.mirror.records()).containsExactly("0=a", "1=b", "2=c");
        assertThat(orders.progress().getNote()).contains("was not compared");
    }

    @Test
    void shouldNotResumeADivergedTopicWithoutAMatch() {
        copy("a", "b");
        world.outage(500, () -> orders.source.truncate(1));

        orders.source.write("other").write("c").compact(1);
        orders.change(mode -> mode.resumed(true));
        world.settle();

        assertThat(orders.pause()).contains(PauseReason.DIVERGED);
        assertThat(orders.mirror.end).isEqualTo(2);
        assertThat(orders.progress().getCaughtUpMillis()).isZero();
    }

    @Test
    void shouldAdoptALogWhoseTransactionsHaveTheOriginalProducerIds() {
        long copiedId = 5 | 1L << 61;
        orders.mirror.writeInTransaction(5, "a").endTransaction(5, true);
        orders.source
                .writeInTransaction(copiedId, "a")
                .endTransaction(copiedId, true)
                .write("b");
        orders.change(mode -> TopicMode.readOnly(1).adoptedBy("old", orders.sourceId));

        world.settle();

        assertThat(orders.mirror.records()).containsExactly("0=a", "2=b");
    }

    @Test
    void shouldTrimEverythingAndAbortOpenTransactionsWhenOvertaken() {
        orders.source.writeInTransaction(5, "a");
        copy("b");

        world.outage(
                500,
                () -> orders.source
                        .endTransaction(5, true)
                        .write("c")
                        .write("d")
                        .trim(4));

        assertThat(orders.mirror.records()).containsExactly("4=d");
        assertThat(orders.mirror.openTransactions()).isEmpty();
        assertThat(orders.progress().getSkippedOffsets()).isEqualTo(2);
    }

    @Test
    void shouldPauseIfTheGapHasNoRoomForTheAborts() {
        orders.source.writeInTransaction(5, "a").writeInTransaction(6, "b");
        world.settle();

        world.outage(500, () -> orders.source.endTransaction(5, true).write("c").trim(3));

        assertThat(orders.pause()).contains(PauseReason.OPEN_TRANSACTION);
    }

    @Test
    void shouldKeepItsRecordsIfTheBoundsAreThoseOfARecreatedTopic() {
        copy("a", "b");

        world.outage(500, () -> {
            orders.source.write("c").write("d").trim(3);
            world.beforeListOffsets = () -> orders.sourceId = new UUID(9, 9);
        });

        assertThat(orders.mirror.records()).containsExactly("0=a", "1=b");
        assertThat(orders.progress().getBlocker()).contains("has a new id");
    }

    @Test
    void shouldForgetTheSourcesEndWhenItsTopicIsRecreated() {
        copy("a", "b");
        world.outage(500, () -> orders.sourceId = new UUID(9, 9));

        assertThat(orders.progress().getSourceEndOffset()).isEqualTo(-1);
    }

    @Test
    void shouldPauseACompactedTopicThatMayHaveMissedTombstonesUntilLossIsAccepted() {
        Topic table = world.topic("table", COMPACTED);
        table.source.write("a");
        world.run(30_000);
        world.outage(5_000, () -> table.source.write("b").write("c").compact(1));
        assertThat(table.mirror.end).isEqualTo(3);

        world.outage(21_000, () -> table.source.write("d").write("e").compact(3));
        assertThat(table.pause()).contains(PauseReason.STALE);
        assertThat(table.mirror.end).isEqualTo(3);

        table.change(mode -> mode.resumed(true));
        world.settle();
        assertThat(table.mirror.records()).containsExactly("0=a", "2=c", "4=e");
    }

    @Test
    void shouldCountTheTimeThatAnAdoptedTopicWasBehindFromItsLastRecord() {
        world.run(21_000);
        Topic table = world.topic("table", COMPACTED);
        table.mirror.write("a");
        table.source.write("a").write("b").write("c").compact(1);
        table.change(mode -> TopicMode.readOnly(world.wallMillis()).adoptedBy("old", table.sourceId));

        world.settle();

        assertThat(table.pause()).contains(PauseReason.STALE);
        assertThat(table.mirror.end).isEqualTo(1);
    }

    @Test
    void shouldPauseIfATransactionIsOpenOnlyInTheMirror() {
        orders.source.writeInTransaction(5, "a");
        copy("b");
        assertThat(orders.pause()).isEmpty();

        world.outage(500, () -> orders.source.endTransaction(5, true).write("c").compact(2));

        assertThat(orders.pause()).contains(PauseReason.OPEN_TRANSACTION);
    }

    @Test
    void shouldNotPauseForAnOpenTransactionWhoseBeginningWasTrimmed() {
        orders.source.writeInTransaction(5, "a");
        copy("b", "c");

        orders.source.trim(2);
        world.settle();

        assertThat(orders.mirror.start).isEqualTo(2);
        assertThat(orders.pause()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForRecordsThatATieredSourceIsSlowToRead(boolean acceptLoss) {
        copy("a");
        orders.change(mode -> mode.resumed(acceptLoss));
        orders.source.write("b").write("c");
        world.slowBelow = 2;
        world.run(4 * FetchWorld.SILENCE_MILLIS);
        assertThat(orders.pause()).isEmpty();
        assertThat(orders.mirror.end).isEqualTo(1);
        assertThat(orders.progress().getBlocker()).contains("remote.fetch.max.wait.ms");

        world.slowBelow = 0;
        world.settle();

        assertThat(orders.mirror.batches).isEqualTo(orders.source.batches);
        assertThat(orders.progress().getBlocker()).isEmpty();
    }

    @Test
    void shouldFillAWithheldTailOnlyIfLossIsAccepted() {
        copy("a");
        orders.source.write("b").compact(1);
        world.run(FetchWorld.SILENCE_MILLIS + 2_000);
        assertThat(orders.pause()).contains(PauseReason.MISSING_TAIL);
        assertThat(orders.mirror.end).isEqualTo(1);

        orders.change(mode -> mode.resumed(true));
        world.run(FetchWorld.SILENCE_MILLIS + 2_000);

        assertThat(orders.mirror.end).isEqualTo(2);
        assertThat(orders.progress().getSkippedOffsets()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void shouldCopyAFaultyBatchUnchangedAndContinueAfterIt(FaultyBatch fault) {
        orders.source.write("a").add(fault.bytes());
        world.settle();

        world.outage(2_000, () -> orders.source.write("b"));

        assertThat(orders.mirror.batches).hasSize(3).isEqualTo(orders.source.batches);
        assertThat(orders.pause()).isEmpty();
    }

    @Test
    void shouldAppendNothingOnceTheTopicIsPromoted() {
        copy("a");
        orders.source.write("b");

        orders.change(mode -> TopicMode.WRITABLE);
        world.settle();

        assertThat(orders.mirror.end).isEqualTo(1);
        assertThat(world.core.progress().getPartitionsList()).isEmpty();
    }
}
