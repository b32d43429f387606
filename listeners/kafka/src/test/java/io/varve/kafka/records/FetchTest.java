// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.data.RackTraffic;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.ReplicaSelector;
import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.kafka.fixture.DataListenerFixture;
import io.varve.kafka.fixture.TestConnection;
import io.varve.replication.protocol.PartitionState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FetchTest extends DataListenerFixture {
    private static final short VERSION = 12;
    private static final int BATCH = TestBatch.of(1, 1_000).length;

    private PartitionData ask(FetchRequestData request) throws IOException {
        return fetched(client.ask(VERSION, request));
    }

    private static FetchPartition first(FetchRequestData request) {
        return request.topics().get(0).partitions().get(0);
    }

    private static List<Long> offsets(PartitionData data) {
        List<Long> offsets = new ArrayList<>();
        ((MemoryRecords) data.records()).records().forEach(record -> offsets.add(record.offset()));
        return offsets;
    }

    @Test
    void shouldContinueWhereTheLastResponseEndedAndFollowASeek() throws IOException {
        start();
        node.fill(0, 6, 1_000);
        List<Long> read = new ArrayList<>();

        for (long offset : new long[] {0, 2, 4, 1}) {
            FetchRequestData request = fetch(NAME, offset);
            first(request).setPartitionMaxBytes(2 * BATCH);
            read.addAll(offsets(ask(request)));
        }

        assertThat(read).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 1L, 2L);
    }

    @ParameterizedTest
    @CsvSource({"1000, 0", "1000, 1000000", "10000, 0", "10000, 1000000"})
    void shouldSendIntactBatchesAndReleaseThemInSmallAndLargeResponses(int valueBytes, int tailBytes)
            throws IOException {
        setup.tailBytes = tailBytes;
        start();
        node.fill(0, 3, valueBytes);

        PartitionData data = ask(fetch(NAME, 0).setMinBytes(3 * valueBytes));

        assertThat(((MemoryRecords) data.records()).batches()).hasSize(3).allMatch(batch -> batch.isValid());
        await().pollInterval(Duration.ofMillis(5)).until(() -> node.readBudget().usedBytes() == 0);
    }

    @Test
    void shouldSendTheFirstBatchWhateverItsSize() throws IOException {
        start();
        node.fill(0, 2, 1_000);

        assertThat(offsets(ask(fetch(NAME, 0).setMaxBytes(1)))).containsExactly(0L);
    }

    @Test
    void shouldServeItsOwnRackAsAFollowerAndNameTheLeaderForWhatItLacks() throws IOException { // P55
        setup.selector = ReplicaSelector.RACK;
        start();
        node.fill(0, 2, 1_000);
        node.image.rack(1, "a");
        node.leader(2);
        int epoch = TestDataPlane.EPOCH + 1;
        List<Integer> both = List.of(1, 2);
        node.partition(0)
                .onMetadata(new PartitionState(2, epoch, epoch, both, both, List.of(), 1, 0), SoleNode.ONE)
                .join();

        assertThat(ask(fetch(NAME, 0).setRackId("b")).errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(offsets(ask(fetch(NAME, 0).setRackId("a")))).containsExactly(0L, 1L);
        assertThat(node.plane.rackTraffic().bytes(RackTraffic.Path.FOLLOWER)).isEqualTo(2L * BATCH);
        assertThat(ask(fetch(NAME, 9).setRackId("a")))
                .returns(Errors.NONE.code(), PartitionData::errorCode)
                .returns(2, PartitionData::preferredReadReplica);

        node.missingLookups.set(1);
        assertThat(ask(fetch(NAME, 0).setRackId("a")).preferredReadReplica())
                .as("after a reassignment")
                .isEqualTo(2);
    }

    @Test
    void shouldRedirectAConsumerWhenAFollowerInItsRackJoinsBetweenTwoRequests() throws IOException { // P56
        setup.selector = ReplicaSelector.RACK;
        start();
        node.image.rack(2, "b");
        FetchRequestData request = fetch(NAME, 0).setRackId("b").setMaxWaitMs(0);
        assertThat(ask(request).preferredReadReplica()).isEqualTo(-1);

        node.connectFollower(0);

        await().atMost(Duration.ofSeconds(50)).until(() -> {
            PartitionData answer = ask(request);
            node.partition(0).onMembers(SoleNode.ONE); // Any event lets the reader look for a follower.
            return answer.preferredReadReplica() == 2 && answer.errorCode() == Errors.NONE.code();
        });
        assertThat(ask(fetch(NAME, 9).setRackId("b")).errorCode()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
    }

    /** A busy machine may delay a reader beyond the wait, so this looks for a series that answering with the first delivery would not give. */
    @Test
    void shouldReturnTheRecordsOfAllPartitionsToANewConsumer() throws IOException {
        start();
        node.fill(0, 1, 100);
        node.fill(1, 1, 100);

        await().atMost(Duration.ofSeconds(50)).until(() -> {
            int complete = 0;
            while (complete < 20 && partitionsOfFirstFetch().size() == 2) {
                complete++;
            }
            return complete == 20;
        });
    }

    @Test
    void shouldNotKeepANewConsumerWaitingForAPartitionThatIsCold() throws IOException {
        setup.tailBytes = 50_000;
        start();
        node.fill(0, 3, 100_000);
        node.fill(1, 1, 100);
        node.cold.pause();

        assertThat(partitionsOfFirstFetch()).containsExactly(1);
        node.cold.resume();
    }

    private List<Integer> partitionsOfFirstFetch() throws IOException {
        FetchRequestData request = fetch(NAME, 0).setMaxWaitMs(Integer.MAX_VALUE);
        request.topics()
                .get(0)
                .setPartitions(
                        List.of(first(request), first(request).duplicate().setPartition(1)));
        try (TestConnection consumer = listener.connect()) {
            return ((FetchResponseData) consumer.ask(VERSION, request).data())
                    .responses().get(0).partitions().stream()
                            .filter(data -> data.records().sizeInBytes() > 0)
                            .map(PartitionData::partitionIndex)
                            .toList();
        }
    }

    @Test
    void shouldWaitForMinBytes() throws IOException {
        start();
        client.send(VERSION, VERSION, fetch(NAME, 0).setMinBytes(3 * BATCH));
        node.fill(0, 2, 1_000);
        await().until(() -> node.readBudget().usedBytes() >= 2L * BATCH);
        assertThat(client.hasResponse()).isFalse();

        node.fill(0, 1, 1_000);

        assertThat(offsets(fetched(client.answer(ApiKeys.FETCH, VERSION)))).containsExactly(0L, 1L, 2L);
    }

    @Test
    void shouldRespondWithTheOffsetsWhenTheTimeIsUp() throws IOException {
        start();
        node.fill(0, 2, 1_000);

        PartitionData data = ask(fetch(NAME, 2).setMaxWaitMs(10));

        assertThat(offsets(data)).isEmpty();
        assertThat(List.of(data.logStartOffset(), data.lastStableOffset(), data.highWatermark()))
                .containsExactly(0L, 2L, 2L);
    }

    @Test
    void shouldReportATrimToAConsumerThatWaitsAtTheLogEnd() throws IOException { // X12
        start();
        node.fill(0, 2, 1_000);
        assertThat(offsets(ask(fetch(NAME, 0).setMinBytes(2 * BATCH)))).containsExactly(0L, 1L);

        node.partition(0).trim(1).join();

        assertThat(ask(fetch(NAME, 2).setMaxWaitMs(10)).logStartOffset()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "orders, 0, 9, -1, OFFSET_OUT_OF_RANGE",
        "orders, 0, -1, -1, OFFSET_OUT_OF_RANGE",
        "orders, 0, 0, 4, FENCED_LEADER_EPOCH",
        "orders, 0, 0, 6, UNKNOWN_LEADER_EPOCH",
        "orders, 7, 0, -1, UNKNOWN_TOPIC_OR_PARTITION",
        "absent, 0, 0, -1, UNKNOWN_TOPIC_OR_PARTITION",
        "not a name, 0, 0, -1, UNKNOWN_TOPIC_OR_PARTITION"
    })
    void shouldReportAnErrorWithoutWaiting(String topic, int partition, long offset, int epoch, Errors error)
            throws IOException {
        start();
        FetchRequestData request = fetch(topic, offset).setMaxWaitMs(Integer.MAX_VALUE);
        first(request).setPartition(partition).setCurrentLeaderEpoch(epoch);

        assertThat(Errors.forCode(ask(request).errorCode())).isEqualTo(error);
    }

    @Test
    void shouldRefuseAnIncrementalFetchWithoutASession() throws IOException {
        start();

        assertThat(client.ask(VERSION, new FetchRequestData().setSessionEpoch(5))
                        .errorCounts())
                .containsKey(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    void shouldEndAWaitingFetchWithTheNewLeader() throws IOException {
        start();
        client.send(VERSION, VERSION, fetch(NAME, 0));

        node.leader(2);
        node.partition(0).onMetadata(SoleNode.follows(TestDataPlane.EPOCH + 1), SoleNode.ONE);

        PartitionData data = fetched(client.answer(ApiKeys.FETCH, VERSION));
        assertThat(Errors.forCode(data.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(data.currentLeader().leaderId()).isEqualTo(2);
    }

    @Test
    void shouldTellWhereTheLogDivergesFromWhatTheConsumerRead() throws IOException {
        start();
        node.fill(0, 3, 1_000);
        FetchRequestData request = fetch(NAME, 2);
        first(request).setLastFetchedEpoch(TestDataPlane.EPOCH - 1);

        assertThat(ask(request).divergingEpoch().endOffset()).isZero();
    }

    @Test
    void shouldServeOlderRecordsToAConsumerThatClaimsTheCurrentEpoch() throws IOException {
        start();
        node.fill(0, 3, 1_000);
        node.reelect(0);
        FetchRequestData request = fetch(NAME, 2);
        first(request).setCurrentLeaderEpoch(TestDataPlane.EPOCH + 1).setLastFetchedEpoch(TestDataPlane.EPOCH + 1);

        await().untilAsserted(() -> assertThat(offsets(ask(request))).containsExactly(2L));
    }

    @Test
    void shouldNotSendWhatWasReadAheadAfterThePermissionIsGone() throws IOException {
        start();
        node.fill(0, 3, 1_000);
        ask(fetch(NAME, 0).setMaxBytes(1));
        await().until(() -> node.readBudget().usedBytes() > 0);

        node.security.enforce();

        PartitionData data = ask(fetch(NAME, 1));
        assertThat(Errors.forCode(data.errorCode())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(offsets(data)).isEmpty();
    }

    /** Each response takes one batch, so all others that were read stay on the node. */
    @Test
    void shouldServeAConsumerThatIsBehindInMorePartitionsThanItMayReadAhead() throws IOException {
        setup.partitions = 40;
        setup.tailBytes = 0;
        setup.connectionBytes = 300_000;
        start();
        List<FetchPartition> wanted = new ArrayList<>();
        for (int partition = 0; partition < setup.partitions; partition++) {
            node.fill(partition, 2, 100_000);
            wanted.add(new FetchPartition().setPartition(partition).setPartitionMaxBytes(1 << 20));
        }
        FetchRequestData request = fetch(NAME, 0).setMaxBytes(1);
        request.topics().get(0).setPartitions(wanted);

        for (int read = 0; read < 2 * setup.partitions; read++) {
            var response = (FetchResponseData) client.ask(VERSION, request).data();
            PartitionData data = response.responses().get(0).partitions().stream()
                    .filter(one -> one.records().sizeInBytes() > 0)
                    .findFirst()
                    .orElseThrow();
            FetchPartition next = wanted.get(data.partitionIndex());
            assertThat(offsets(data)).containsExactly(next.fetchOffset());
            next.setFetchOffset(next.fetchOffset() + 1);
            assertThat(node.readBudget().usedBytes()).isLessThan(setup.connectionBytes + 4 * 101_000);
        }
    }

    @Test
    void shouldDropTheReadAheadOfOtherPartitionsForTheOneThatIsAskedFor() throws IOException {
        setup.connectionBytes = 2L * BATCH;
        start();
        node.fill(1, 1, 1_000);
        ask(fetch(NAME, 0).setMaxWaitMs(0));
        node.fill(0, 1, 10_000);
        await().until(() -> node.readBudget().usedBytes() > setup.connectionBytes);

        FetchRequestData other = fetch(NAME, 0).setMaxWaitMs(900);
        first(other).setPartition(1);

        await().until(() -> !offsets(ask(other)).isEmpty());
        await().until(() -> node.readBudget().usedBytes() == 0);
    }

    @Test
    void shouldServeFetchesThatDoNotWaitWhileNothingMayBeReadAhead() throws IOException {
        setup.tailBytes = 0;
        start();
        node.fill(0, 3, 1_000);
        try (ReadSession other = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            other.sending(setup.readBudgetBytes / 2);

            assertThat(offsets(ask(fetch(NAME, 0).setMaxBytes(1)))).containsExactly(0L);
            await().during(Duration.ofMillis(50)).until(() -> node.timedReads.get() == 1);
            node.cold.pause();
            assertThat(offsets(ask(fetch(NAME, 1).setMaxWaitMs(0)))).isEmpty();

            node.cold.resume();

            await().until(() -> node.timedReads.get() == 2);
            await().until(() -> offsets(ask(fetch(NAME, 1).setMaxWaitMs(0))).contains(1L));
        }
    }

    @Test
    void shouldRespondBelowMinBytesWhenItMayHoldNoMore() throws IOException {
        setup.connectionBytes = 2L * BATCH;
        start();
        node.fill(0, 5, 1_000);

        assertThat(offsets(ask(fetch(NAME, 0).setMinBytes(1 << 20).setMaxWaitMs(Integer.MAX_VALUE))))
                .startsWith(0L);
    }

    @Test
    void shouldDisconnectAConsumerThatDoesNotReadWhenAnotherNeedsItsMemory() throws IOException {
        setup.readBudgetBytes = 1;
        setup.contendedStallTimeout = Duration.ofMillis(200);
        start();
        node.fill(0, 1, 500_000);
        TestConnection stalled = listener.connect();
        for (int i = 0; i < 100; i++) { // more than the socket's buffers take
            stalled.send(VERSION, VERSION, fetch(NAME, 0));
        }
        await().during(Duration.ofMillis(300)).until(() -> node.readBudget().usedBytes() > 0);

        assertThat(offsets(ask(fetch(NAME, 0)))).containsExactly(0L);

        stalled.awaitClose();
    }
}
