// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.proto.v1.Outcome.OUTCOME_INDETERMINATE;
import static io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.varve.broker.data.ReadSession;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.group.GroupSettings;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueStates;
import io.varve.queue.state.StateMessages;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Node 2 leads everything, and is frozen. The calls that need a working queue have the same test in {@code UnaryQueuesTest}, {@code
 * QueueAdminTest}, {@code QueueStateCallsTest} and {@code DeadLetterWriterTest}.
 */
@Timeout(60)
class LeaderRouterTest {

    private static final List<CoordinatorTopic> COORDINATORS =
            List.of(GroupSettings.TOPIC, TransactionSettings.TOPIC, QueueStates.TOPIC);

    private TestDataPlane data;
    private TestBroker node;

    @BeforeEach
    void start(@TempDir Path directory) {
        data = new TestDataPlane(directory);
        node = new TestBroker(data);
        data.leader(2);
        for (CoordinatorTopic topic : COORDINATORS) {
            data.image.topic(topic.name());
            IntStream.range(0, topic.shards())
                    .forEach(shard -> data.image.partition(topic.name(), 2, List.of(1, 2), List.of(1, 2)));
        }
    }

    @AfterEach
    void stop() {
        node.close();
        data.close();
    }

    static Stream<Arguments> recordCalls() {
        var record = NewRecord.newBuilder().setValueText("v");
        return Stream.of(
                call(
                        "Append",
                        OUTCOME_INDETERMINATE,
                        node -> node.broker
                                .data()
                                .appends()
                                .append(
                                        Caller.cluster(),
                                        AppendRequest.newBuilder()
                                                .setTopic(NAME)
                                                .addRecords(record)
                                                .build())),
                call(
                        "AppendIf",
                        OUTCOME_INDETERMINATE,
                        node -> node.broker
                                .data()
                                .appends()
                                .appendIf(
                                        Caller.cluster(),
                                        AppendIfRequest.newBuilder()
                                                .setTopic(NAME)
                                                .addRecords(record)
                                                .build())),
                call("Read", OUTCOME_NOT_APPLIED, LeaderRouterTest::read),
                call(
                        "ListOffsets",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .data()
                                .queries()
                                .find(
                                        List.of(OffsetQuery.newBuilder()
                                                .setTopic(NAME)
                                                .build()),
                                        Caller.cluster().timeLeft())
                                .thenApply(results -> results.get(0).getError())),
                call("DeleteRecords", OUTCOME_INDETERMINATE, LeaderRouterTest::deleteRecords));
    }

    static Stream<Arguments> groupCalls() {
        return Stream.of(
                call(
                        "CommitOffsets",
                        OUTCOME_INDETERMINATE,
                        node -> node.broker
                                .groups()
                                .commitOffsets(
                                        Caller.cluster(),
                                        CommitOffsetsRequest.newBuilder()
                                                .setGroup("g")
                                                .build())),
                call(
                        "FetchOffsets",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .groups()
                                .fetchOffsets(
                                        Caller.cluster(),
                                        FetchOffsetsRequest.newBuilder()
                                                .setGroup("g")
                                                .build())),
                call(
                        "DescribeGroups",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .groups()
                                .describeGroups(
                                        Caller.cluster(),
                                        DescribeGroupsRequest.newBuilder()
                                                .addGroups("g")
                                                .build())
                                .thenApply(response -> response.getGroups(0).getError())),
                call(
                        "ListGroups",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .groups()
                                .listGroups(Caller.cluster(), ListGroupsRequest.getDefaultInstance())
                                .thenApply(response -> response.getErrors(0))));
    }

    static Stream<Arguments> transactionAndQueueCalls() {
        return Stream.of(
                call(
                        "EndTransaction",
                        OUTCOME_INDETERMINATE,
                        node -> node.broker
                                .transactions()
                                .endTransaction(
                                        Caller.cluster(),
                                        EndTransactionRequest.newBuilder()
                                                .setTransactionalId("t")
                                                .build())),
                call(
                        "ListTransactions",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .transactions()
                                .listTransactions(Caller.cluster(), ListTransactionsRequest.getDefaultInstance())
                                .thenApply(response -> response.getErrors(0))),
                call(
                        "ListOpenTransactions",
                        OUTCOME_NOT_APPLIED,
                        node -> node.broker
                                .transactions()
                                .listOpenTransactions(
                                        Caller.cluster(),
                                        ListOpenTransactionsRequest.newBuilder()
                                                .setTopic(NAME)
                                                .build())),
                // The outcome is that of the batch, which is not written without its admission.
                call(
                        "AdmitWrite",
                        OUTCOME_NOT_APPLIED,
                        node -> node.transactions
                                .parts
                                .admissions()
                                .ask(WriteAdmissions.request("t", 1, (short) 0, TestDataPlane.TOPIC, 0, true))),
                call(
                        "OpenQueueState",
                        OUTCOME_INDETERMINATE,
                        node -> node.queues
                                .parts
                                .states()
                                .open(OpenQueueStateRequest.newBuilder()
                                        .setKey(StateMessages.key(new QueuePartition("q", new UUID(7, 7), 0)))
                                        .build())),
                call(
                        "AdministerQueueState",
                        OUTCOME_NOT_APPLIED,
                        node -> node.queues.parts.states().describe("q")));
    }

    /** @param call fails, or completes with the {@link Error} of its only item */
    private static Arguments call(String name, Outcome outcome, Function<TestBroker, CompletableFuture<?>> call) {
        return arguments(name, outcome, call);
    }

    private static CompletableFuture<?> read(TestBroker node) {
        ReadSession reads = node.broker.data().reads(Caller.cluster(), (why, othersWait) -> {});
        return reads.read(ReadRequest.newBuilder().setTopic(NAME).build())
                .whenComplete((done, failure) -> reads.close());
    }

    private static CompletableFuture<?> deleteRecords(TestBroker node) {
        var request = DeleteRecordsRequest.newBuilder()
                .addPartitions(RecordsToDelete.newBuilder().setTopic(NAME));
        return new RecordDeletions(node.broker.data())
                .delete(request.build(), Caller.cluster().timeLeft())
                .thenApply(response -> response.getResults(0).getError());
    }

    private static Error error(CompletableFuture<?> call) {
        return call.handle((item, failure) -> failure == null ? (Error) item : BrokerException.errorOf(failure))
                .join();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"recordCalls", "groupCalls", "transactionAndQueueCalls"})
    void shouldEndACallToAFrozenLeaderAsSoonAsItIsReplaced(
            String name, Outcome outcome, Function<TestBroker, CompletableFuture<?>> start) {
        data.peers.service = (request, timeout) -> new CompletableFuture<>();
        CompletableFuture<?> call = start.apply(node);

        node.broker.imageChanged();
        assertThat(call).isNotDone();

        data.leader(1);
        COORDINATORS.forEach(topic -> data.image.leader(topic.name(), 1));
        node.broker.imageChanged();
        if (outcome == Outcome.OUTCOME_INDETERMINATE) {
            assertThat(call)
                    .as("a change waits for a previous leader that is healthy")
                    .isNotDone();
        }

        data.image.node(2, true);
        node.broker.imageChanged();
        assertThat(call).isDone();
        Error error = error(call);
        assertThat(error.getMessage()).contains("node 2 was replaced as the leader");
        assertThat(error).extracting(Error::getRetriable, Error::getOutcome).containsExactly(true, outcome);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"recordCalls", "groupCalls", "transactionAndQueueCalls"})
    void shouldReportALostQueryAsNotAppliedAndALostChangeAsIndeterminate(
            String name, Outcome outcome, Function<TestBroker, CompletableFuture<?>> start) {
        data.peers.service = (request, timeout) ->
                CompletableFuture.failedFuture(new PeerCalls.Unreachable("it did not answer", new TimeoutException()));

        assertThat(error(start.apply(node)).getOutcome()).isEqualTo(outcome);
    }

    @Test
    void shouldEndAChangeAtAReplacedLeaderThatIsStalled() {
        LeaderRouter router = node.broker.data().router();
        var call = router.toShard(GroupSettings.TOPIC, 0)
                .whileLeading(new CompletableFuture<>(), LeaderRouter.Effect.CHANGE);
        data.image.stalled(2).leader(GroupSettings.TOPIC.name(), 1);
        router.imageChanged();
        assertThat(call).isCompletedExceptionally();
    }
}
