// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.data.FetchSessionMemory;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.ReplicaSelector;
import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.security.Caller;
import io.varve.kafka.fixture.DataListenerFixture;
import io.varve.kafka.wire.Ids;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.storage.Durability;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FetchSessionTest extends DataListenerFixture {
    private short version = 17;
    private byte isolation;
    private String rack = "";
    private int id;
    private int epoch;

    @Test
    void shouldReportOnlyThePartitionsThatChanged() throws IOException {
        open();
        assertThat(ask(next())).isEmpty();

        node.fill(1, 1, 10);

        assertThat(ask(waiting())).singleElement().returns(1, PartitionData::partitionIndex);
        assertThat(offsets(ask(waiting()))).as("at the same offset").containsExactly(0L);
        assertThat(ask(next(at(1, 1)))).isEmpty();
    }

    @Test
    void shouldSendAllRecordsThatArrivedWhileTheEventLoopWasBusyInOneResponse() throws IOException {
        FetchRequestData request = startWaiting();
        CompletableFuture<Void> release = new CompletableFuture<>();
        for (Executor loop : node.eventLoops.workers()) {
            CompletableFuture<Void> blocked = new CompletableFuture<>();
            loop.execute(() -> {
                blocked.complete(null);
                release.join();
            });
            blocked.join();
        }

        try {
            node.fill(0, 1, 10);
            node.fill(1, 1, 10);
            await().pollInterval(Duration.ofMillis(5)).until(() -> node.timedReads.get() == 2);
            node.partition(1).view().join(); // The partition's loop has finished the delivery.
        } finally {
            release.complete(null);
        }

        assertThat(offsets(receive(request))).containsExactly(0L, 0L);
    }

    @Test
    void shouldRefuseAnotherIdEpochOrKindOfTopicAndKeepTheSession() throws IOException {
        open();

        assertThat(error(next().setSessionId(id + 1))).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(error(next().setSessionEpoch(2))).isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH);
        assertThat(client.ask((short) 12, next()).errorCounts()).containsKey(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        assertThat(listener.connect().ask(version, next()).errorCounts())
                .containsKey(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(ask(next())).isEmpty();

        ask(next().setSessionEpoch(-1));
        assertThat(id).isZero();
        assertThat(usage().usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(shorts = {7, 17})
    void shouldOmitAForgottenPartitionAndEndWithTheLastOne(short requestVersion) throws IOException {
        version = requestVersion;
        open();
        node.fill(1, 1, 10);

        assertThat(ask(forget(next(), 1))).isEmpty();
        assertThat(offsets(ask(waiting(at(1, 0))))).containsExactly(0L);
        assertThat(ask(forget(waiting(), 0, 1))).isEmpty();
        assertThat(id).isZero();
    }

    @Test
    void shouldLetPartitionsTakeTurnsUnderTheSizeLimit() throws IOException {
        start();
        node.fill(0, 1, 1_000);
        node.fill(1, 1, 1_000);
        List<Integer> served = new ArrayList<>();

        for (int i = 0; i < 4; i++) { // The minimum needs both partitions, and the maximum allows one.
            ask(waiting(at(0, 0), at(1, 0)).setMinBytes(2_000).setMaxBytes(1)).stream()
                    .filter(data -> data.records().sizeInBytes() > 0)
                    .forEach(data -> served.add(data.partitionIndex()));
        }

        assertThat(served).containsExactly(0, 1, 0, 1);
    }

    @Test
    void shouldReportATrimOfAQuietPartition() throws IOException { // X12
        start();
        node.fill(0, 2, 10);
        ask(next(at(0, 2)));

        node.partition(0).trim(1).join();

        awaitReport(data -> data.logStartOffset() == 1);
        assertThat(ask(next())).isEmpty();
    }

    @Test
    void shouldReportAnOpenTransactionWithoutItsRecordsToACommittedReader() throws IOException { // T16
        isolation = 1;
        open();
        TestProducer producer = new TestProducer(node, "streams");

        producer.send(0, 10);
        awaitReport(data -> data.highWatermark() > 0 && data.lastStableOffset() == 0);
        isolation = 0;
        assertThat(offsets(ask(waiting()))).isNotEmpty();
        isolation = 1;
        assertThat(offsets(ask(next()))).isEmpty();
        producer.end(false);

        assertThat(ask(waiting()).get(0).abortedTransactions()).hasSize(1);
    }

    @Test
    void shouldRepeatAnErrorUntilThePartitionIsForgotten() throws IOException {
        open();

        node.leader(0, 2);
        node.assign(0, SoleNode.follows(EPOCH + 1));

        assertThat(ask(waiting()).get(0).currentLeader().leaderId()).isEqualTo(2);
        assertThat(errors(ask(waiting()))).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(ask(forget(next(), 0))).isEmpty();
    }

    @Test
    void shouldTellADeletedTopicFromARecreatedOne() throws IOException {
        open();

        node.image.plus(new TopicRemovedRecord(TOPIC));
        assertThat(errors(ask(waiting()))).containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        node.image.plus(new TopicRecord(new UUID(7, 7), NAME, new TreeMap<>(), Durability.FLUSHED));
        assertThat(errors(ask(waiting()))).containsOnly(Errors.INCONSISTENT_TOPIC_ID);
        assertThat(errors(ask(waiting(at(0, 0)).setSessionEpoch(0)))).containsOnly(Errors.UNKNOWN_TOPIC_ID);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldDenyAllPartitionsWhenThePermissionIsGone(int batchesReadAhead) throws IOException {
        open();
        node.fill(0, batchesReadAhead, 10);

        node.security.enforce();

        List<PartitionData> denied = ask(waiting());
        assertThat(errors(denied)).hasSize(2).containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(offsets(denied)).isEmpty();
    }

    @Test
    void shouldDenyRecordsThatArriveAfterThePermissionOfAWaitingFetchIsGone() throws IOException {
        FetchRequestData request = startWaiting();

        node.security.enforce();
        node.fill(0, 1, 10);

        List<PartitionData> denied = receive(request);
        assertThat(offsets(denied)).isEmpty();
        assertThat(errors(denied)).containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    @Test
    void shouldSurviveOnlyALoginOfTheSamePrincipal() throws IOException {
        start();
        node.security.user("ann");
        node.security.user("bob");
        logIn("ann");
        ask(next(at(0, 0)));

        logIn("ann");
        assertThat(ask(next())).isEmpty();
        logIn("bob");
        assertThat(error(next())).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(usage().sessions()).isZero();
    }

    @Test
    void shouldEvictASessionThatOutgrowsItsMemoryAndServeItsClientWithoutOne() throws IOException {
        start();
        StateMemory pool = new StateMemory(16 << 10);
        node.plane.fetchSessions().chargeTo(pool);
        ask(next(at(0, 0)));
        assertThat(pool.usedBytes()).isPositive();

        assertThat(error(next(at(1, 0)))).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
        assertThat(ask(next(at(0, 0), at(1, 0)).setSessionEpoch(0))).hasSize(2);
        assertThat(usage()).isEqualTo(new FetchSessionMemory.Usage(0, 0, 2 << 10, 1, 1));

        ask(next(at(0, 0)));
        assertThat(id).isPositive();
        client.close();
        await().until(() -> pool.usedBytes() == 0);
    }

    @Test
    @Tag("slow")
    void shouldEvictAnUnusedSessionWithItsReadAhead() throws IOException {
        setup.stallTimeout = Duration.ofSeconds(1);
        open();
        node.fill(0, 1, 10);

        await().until(() -> usage().evictions() == 1 && node.readBudget().usedBytes() == 0);

        assertThat(error(next())).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    @Tag("slow")
    void shouldDropTheReadAheadOfAnIdleSessionWhileMemoryIsShort() throws IOException {
        setup.connectionBytes = 1_000;
        open();
        node.fill(0, 1, 2_000);

        await().until(() -> node.timedReads.get() == 1 && node.readBudget().usedBytes() == 0);

        assertThat(offsets(ask(waiting()))).containsExactly(0L);
    }

    @Test
    @Tag("slow")
    void shouldRedirectAQuietPartition() throws IOException { // P56
        setup.selector = ReplicaSelector.RACK;
        rack = "b";
        open();
        node.image.rack(2, "b");

        node.connectFollower(0);

        await().atMost(Duration.ofSeconds(50)).until(() -> {
            node.partition(0).onMembers(SoleNode.ONE); // Any event lets the reader look for a follower.
            return ask(next()).stream().anyMatch(data -> data.preferredReadReplica() == 2);
        });
    }

    @Test
    @Tag("slow")
    void shouldGiveTheWindowOfAWideSessionToItsBusyPartition() throws IOException {
        setup.partitions = 128;
        open();
        node.fill(0, 8, 100_000);

        int first = offsets(ask(waiting())).size();

        assertThat(offsets(ask(waiting(at(0, first)).setMinBytes(700_000)))).hasSize(7);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {0, 1, 2, 3})
    @Tag("slow")
    void shouldDeliverEveryRecordOnceWithAndWithoutReadAhead(int seed) throws IOException {
        Random random = new Random(seed);
        setup.partitions = 8;
        setup.connectionBytes = 4_000;
        setup.tailBytes *= seed % 2;
        open();
        long[] positions = new long[setup.partitions];
        List<FetchPartition> moved = new ArrayList<>();
        try (ReadSession other = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            other.sending(seed < 2 ? 0 : setup.readBudgetBytes / 2);
            int unread = 0;
            for (int round = 0; round < 60 || unread > 0; round++) {
                if (round < 60) {
                    node.fill(random.nextInt(setup.partitions), 2, 1_000);
                    unread += 2;
                }
                FetchRequestData request = waiting(moved.toArray(FetchPartition[]::new));
                moved.clear();
                for (PartitionData data : ask(request.setMaxBytes(random.nextInt(5_000)))) {
                    for (long offset : offsets(List.of(data))) {
                        assertThat(offset).isEqualTo(positions[data.partitionIndex()]++);
                        moved.add(at(data.partitionIndex(), offset + 1));
                        unread--;
                    }
                }
            }
        }
    }

    /** Starts the node, and opens a session with all its partitions. */
    private void open() throws IOException {
        start();
        var all = IntStream.range(0, setup.partitions).mapToObj(partition -> at(partition, 0));
        assertThat(ask(next(all.toArray(FetchPartition[]::new)))).hasSize(setup.partitions);
        assertThat(id).isPositive();
    }

    private static FetchPartition at(int partition, long offset) {
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
    }

    /** Returns the session's next request, which does not wait. */
    private FetchRequestData next(FetchPartition... changed) {
        FetchTopic topic = new FetchTopic().setTopic(NAME).setTopicId(Ids.kafka(TOPIC));
        return new FetchRequestData()
                .setSessionId(id)
                .setSessionEpoch(epoch)
                .setIsolationLevel(isolation)
                .setRackId(rack)
                .setTopics(List.of(topic.setPartitions(List.of(changed))));
    }

    private FetchRequestData waiting(FetchPartition... changed) {
        return next(changed).setMinBytes(1).setMaxWaitMs(Integer.MAX_VALUE);
    }

    private static FetchRequestData forget(FetchRequestData request, Integer... partitions) {
        ForgottenTopic topic = new ForgottenTopic().setTopic(NAME).setTopicId(Ids.kafka(TOPIC));
        return request.setForgottenTopicsData(List.of(topic.setPartitions(List.of(partitions))));
    }

    private List<PartitionData> ask(FetchRequestData request) throws IOException {
        client.send(version, version, request);
        return receive(request);
    }

    private List<PartitionData> receive(FetchRequestData request) throws IOException {
        var response = (FetchResponseData) client.answer(ApiKeys.FETCH, version).data();
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
        id = response.sessionId();
        epoch = id == 0 ? 0 : request.sessionEpoch() + 1;
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    /** Starts the node, and returns a request for two empty partitions once it waits there. */
    private FetchRequestData startWaiting() throws IOException {
        start();
        FetchRequestData request = waiting(at(0, 0), at(1, 0));
        client.send(version, version, request);
        await().pollInterval(Duration.ofMillis(5)).until(() -> usage().sessions() == 1);
        node.eventLoops
                .workers()
                .forEach(loop -> CompletableFuture.runAsync(() -> {}, loop).join());
        return request;
    }

    private Errors error(FetchRequestData request) throws IOException {
        return Errors.forCode(((FetchResponseData) client.ask(version, request).data()).errorCode());
    }

    private void awaitReport(Predicate<PartitionData> condition) {
        await().pollInterval(Duration.ofMillis(5))
                .until(() -> ask(next()).stream().anyMatch(condition));
    }

    private void logIn(String user) throws IOException {
        client.ask((short) 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        byte[] token = ("\0" + user + "\0" + TestSecurity.PASSWORD).getBytes(UTF_8);
        var response = client.ask((short) 2, new SaslAuthenticateRequestData().setAuthBytes(token));
        assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    }

    private FetchSessionMemory.Usage usage() {
        return node.plane.fetchSessions().usage();
    }

    private static List<Errors> errors(List<PartitionData> partitions) {
        return partitions.stream().map(data -> Errors.forCode(data.errorCode())).toList();
    }

    private static List<Long> offsets(List<PartitionData> partitions) {
        List<Long> offsets = new ArrayList<>();
        for (PartitionData data : partitions) {
            ((MemoryRecords) data.records()).records().forEach(record -> offsets.add(record.offset()));
        }
        return offsets;
    }
}
