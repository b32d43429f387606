// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.state;

import static io.varve.broker.fixture.Polling.soon;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.DiscardingLog;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestPeers;
import io.varve.broker.peer.LeaderRouter;
import io.varve.loop.LoopClock;
import io.varve.loop.LoopThread;
import io.varve.memory.StateMemory;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.internal.v1.WriteQueueStatesRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueStates;
import io.varve.queue.state.StateMessages;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads partitions, and a real coordinator on node 2 stores their state. */
class QueueStateCallsTest {
    private static final String STATE = QueueStates.TOPIC.name();
    private static final QueuePartition FIRST = new QueuePartition("mailers", TestImage.topicId("mails"), 0);
    private static final QueuePartition SECOND = new QueuePartition("senders", TestImage.topicId("mails"), 0);

    private final TestImage image = new TestImage().nodes(1, 2).topic("mails");
    private final List<Message> requests = new CopyOnWriteArrayList<>();
    private final QueueCoordinator own = coordinator();
    private final QueueCoordinator other = coordinator();
    private final LocalQueueStates remote =
            new LocalQueueStates(other, 2, image, partition -> new DiscardingLog(), Runnable::run, LoopClock.SYSTEM);
    private final TestPeers peers = new TestPeers();
    private final LeaderRouter router = new LeaderRouter(peers, image);
    private final QueueStateCalls calls = calls(1 << 20);

    private QueueStateCalls calls(int maxBatchBytes) {
        return new QueueStateCalls(
                new LocalQueueStates(own, 1, image, partition -> new DiscardingLog(), Runnable::run, LoopClock.SYSTEM),
                router,
                new InternalTopicCreator(
                        QueueStates.TOPIC,
                        image,
                        new Controller(command -> new CompletableFuture<>(), image, UUID::randomUUID),
                        1,
                        maxBatchBytes),
                new Controller(
                        command -> CompletableFuture.completedFuture(null),
                        () -> MetadataImage.EMPTY,
                        UUID::randomUUID));
    }

    private static QueueCoordinator coordinator() {
        return new QueueCoordinator(
                new QueueStates.Limits(10, 10, 1),
                StateMemory.unbounded(),
                LoopThread.factory(),
                (doing, cause) -> cause.printStackTrace());
    }

    @BeforeEach
    void coordinateOnNodeTwo() {
        peers.service = this::serve;
        image.topic(STATE);
        for (int shard = 0; shard < QueueStates.TOPIC.shards(); shard++) {
            image.partition(STATE, 2, List.of(1, 2), List.of(1, 2));
            other.runtime().onLeading(shard, 1, new DiscardingLog());
        }
        soon().ignoreExceptions()
                .until(() -> other.list(QueueStates.TOPIC.shards() - 1).join().isEmpty());
    }

    @AfterEach
    void stop() {
        own.close();
        other.close();
    }

    @Test
    void shouldLoadAllPiecesOfTheStateThatItWrote() {
        SortedMap<Long, QueuePage> pages = new TreeMap<>();
        LongStream.of(0, 1, 40)
                .forEach(number -> pages.put(
                        number,
                        QueuePage.newBuilder()
                                .addRuns(StoredRun.newBuilder().setCount(1).setDueMs(number))
                                .build()));
        calls.write(FIRST, open(FIRST).head(), pages).join();

        assertThat(open(FIRST).pages()).isEqualTo(pages);
        assertThat(requests).filteredOn(ReadQueuePagesRequest.class::isInstance).hasSize(2);
    }

    @Test
    void shouldRefuseToOpenAQueueOnANodeWhoseBatchesCannotHoldAWrite() {
        var request = OpenQueueStateRequest.newBuilder()
                .setKey(StateMessages.key(FIRST))
                .build();

        Error refusal = error(calls(64 << 10).open(request));

        assertThat(refusal.getMessage()).endsWith("up to 512 KiB, but max.batch.bytes of node 1 is 64 KiB");
        assertThat(refusal.getRetriable()).isFalse();
        assertThat(requests).isEmpty();
        assertThat(calls(512 << 10).batchLimitRefusal()).isEmpty();
    }

    @Test
    void shouldCombineTheWritesOfOneTurnAndAnswerEachByItself() {
        QueueHead fenced = open(FIRST).head();
        open(FIRST);
        QueueHead valid = open(SECOND).head();
        requests.clear();

        List<CompletableFuture<Void>> writes = CompletableFuture.supplyAsync(
                        () -> List.of(
                                calls.write(FIRST, fenced, new TreeMap<>()),
                                calls.write(SECOND, valid, new TreeMap<>())),
                        own.loopOf(FIRST.queue())::post)
                .join();

        assertThat(error(writes.get(0)).getReason()).isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
        writes.get(1).join();
        assertThat(requests).hasSize(1);
    }

    @Test
    void shouldEndAWriteToASilentCoordinatorAsSoonAsItIsReplaced() {
        QueueHead head = open(FIRST).head();
        peers.isFrozen = true;
        CompletableFuture<Void> write = calls.write(FIRST, head, new TreeMap<>());
        router.imageChanged();
        assertThat(write).isNotDone();

        image.node(2, true).leader(STATE, 0);
        router.imageChanged();

        assertThat(write).isDone();
        assertThat(error(write))
                .extracting(Error::getRetriable, Error::getOutcome)
                .containsExactly(true, Outcome.OUTCOME_INDETERMINATE);
        assertThat(error(calls.write(FIRST, head, new TreeMap<>())).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
    }

    @Test
    void shouldCreateTheCompactedTopicWithTheFirstOpenAndNotWithAQuery() {
        try (TestBroker node = new TestBroker().topics("mails")) {
            QueueStateCalls fresh = node.queues.parts.states();
            UUID mails = node.image.get().topic("mails").orElseThrow().id();
            assertThat(fresh.describe("mailers").join()).isEmpty();
            assertThat(node.image.get().topic(STATE)).isEmpty();

            var first = fresh.open(OpenQueueStateRequest.newBuilder()
                    .setKey(StateMessages.key(new QueuePartition("mailers", mails, 0)))
                    .setPartitionCount(1)
                    .build());

            assertThat(first.handle((opened, failure) -> failure == null
                                    || BrokerException.errorOf(failure).getRetriable())
                            .join())
                    .as("the coordinator may still be loading")
                    .isTrue();
            TopicImage created = node.image.get().topic(STATE).orElseThrow();
            assertThat(created.partitions()).hasSize(QueueStates.TOPIC.shards());
            assertThat(TopicConfigCatalog.isCompacted(created)).isTrue();
        }
    }

    private QueueStateCalls.Opened open(QueuePartition partition) {
        return calls.open(OpenQueueStateRequest.newBuilder()
                        .setKey(StateMessages.key(partition))
                        .setLeaderEpoch(1)
                        .setPartitionCount(1)
                        .build())
                .join();
    }

    private static Error error(CompletableFuture<?> call) {
        return BrokerException.errorOf(
                Objects.requireNonNull(call.handle((done, failure) -> failure).join()));
    }

    private CompletableFuture<? extends Message> serve(Message request, Duration timeout) {
        requests.add(request);
        if (request instanceof OpenQueueStateRequest open) {
            return remote.open(open);
        }
        return request instanceof ReadQueuePagesRequest read
                ? remote.readPages(read)
                : remote.write((WriteQueueStatesRequest) request);
    }
}
