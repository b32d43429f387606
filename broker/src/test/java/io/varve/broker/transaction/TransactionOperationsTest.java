// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import static io.varve.broker.fixture.TestProducer.refusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.error.Futures;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ForwardTransactionCallRequest;
import io.varve.proto.internal.v1.ForwardTransactionCallResponse;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.AbortTransactionRequest;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TransactionOperationsTest {
    private static final Caller NODE = Caller.cluster();

    private static InitTransactionsRequest init(String id) {
        return InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTimeoutMs(600_000)
                .build();
    }

    private static TransactionDescription describe(TestBroker node, Caller caller, String id) {
        var request = DescribeTransactionsRequest.newBuilder().addTransactionalIds(id);
        return node.broker
                .transactions()
                .describeTransactions(caller, request.build())
                .join()
                .getTransactions(0);
    }

    @Test
    void shouldCreateItsTopicOnlyForAProducer() {
        try (TestBroker node = new TestBroker()) {
            TransactionOperations transactions = node.broker.transactions();
            assertThat(describe(node, NODE, "a").getError().getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_NOT_FOUND);
            assertThat(transactions
                            .listTransactions(NODE, ListTransactionsRequest.getDefaultInstance())
                            .join())
                    .isEqualTo(ListTransactionsResponse.getDefaultInstance());
            assertThat(refusal(() -> transactions.initTransactions(NODE, init("")))
                            .getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);

            assertThat(node.commands).isEmpty();

            assertThat(transactions.findCoordinator(NODE, "a").join()).isEqualTo(1);
            assertThat(node.image.get().topic("__transactions").orElseThrow().internal())
                    .isTrue();
        }
    }

    @Test
    void shouldForwardANativeCallOnceAndNeverAKafkaCall() {
        TestImage image = new TestImage().nodes(1, 2).topic("__transactions");
        for (int i = 0; i < TransactionSettings.TOPIC.shards(); i++) {
            image.partition("__transactions", 2, List.of(2), List.of(2));
        }
        try (TestBroker node = new TestBroker(image, false, 1)) {
            TransactionOperations transactions = node.broker.transactions();
            var commit =
                    EndTransactionRequest.newBuilder().setTransactionalId("a").setCommit(true);
            assertThat(refusal(() -> transactions.endTransaction(NODE, commit.build()))
                            .getRetriable())
                    .isTrue();
            assertThat(transactions
                            .listTransactions(NODE, ListTransactionsRequest.getDefaultInstance())
                            .join()
                            .getErrorsList())
                    .hasSize(1);

            node.peers.called.clear();
            node.peers.script(
                    2,
                    call -> ForwardTransactionCallResponse.newBuilder()
                            .setInit(InitTransactionsResponse.newBuilder().setCoordinatorId(2))
                            .build());
            assertThat(transactions.initTransactions(NODE, init("a")).join().getCoordinatorId())
                    .isEqualTo(2);
            var forwarded = ForwardTransactionCallRequest.newBuilder().setInit(init("a"));
            assertThat(refusal(() -> node.transactions.parts.call(forwarded.build()))
                            .getMetadataMap())
                    .containsEntry("coordinator", "2");
            assertThat(refusal(() -> transactions.init(NODE, "a", 1_000, null)).getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_NOT_COORDINATOR);
            assertThat(node.peers.called).containsExactly(2);
        }
    }

    @Test
    void shouldPageThroughTheVisibleIdsWithoutRevealingAHiddenOne() {
        try (TestBroker node = new TestBroker().withTransactions()) {
            TransactionOperations transactions = node.broker.transactions();
            Futures.all(Stream.concat(
                                    Stream.of("a", "b", "z"),
                                    IntStream.range(0, 1_100).mapToObj(i -> "hidden" + i))
                            .map(id -> transactions.initTransactions(NODE, init(id)))
                            .toList())
                    .join();
            Caller user = node.security.user("user");
            node.security.enforce();
            Stream.of("a", "b", "z")
                    .forEach(id -> node.security.allow(
                            "user", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TRANSACTIONAL_ID, id));

            var request = ListTransactionsRequest.newBuilder().setPageSize(2);
            ListTransactionsResponse first =
                    transactions.listTransactions(user, request.build()).join();
            assertThat(first.getTransactionsList())
                    .extracting(TransactionDescription::getTransactionalId)
                    .containsExactly("a", "b");
            assertThat(first.getNextPageToken()).isEqualTo("b");
            ListTransactionsResponse last = transactions
                    .listTransactions(user, request.setPageToken("b").build())
                    .join();
            assertThat(last.getTransactionsList())
                    .extracting(TransactionDescription::getTransactionalId)
                    .containsExactly("z");
            assertThat(last.getNextPageToken()).isEmpty();
            assertThat(transactions
                            .listLocal(user, ListTransactionsRequest.getDefaultInstance())
                            .join())
                    .hasSize(3);
            assertThat(refusal(() -> transactions.listTransactions(
                                    user, request.setPageSize(1_001).build()))
                            .getMessage())
                    .contains("0 to 1000", "1001");
        }
    }

    @Test
    void shouldRequireThePermissionsOnTheIdItsTopicsAndItsGroups() {
        try (TestBroker node = new TestBroker().topics("orders").withTransactions()) {
            TransactionOperations transactions = node.broker.transactions();
            Caller user = node.security.user("user");
            node.security.enforce();
            assertThat(refusal(() -> transactions.init(user, "a", 600_000, null))
                            .getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
            assertThat(transactions.describeLocal(user, "a").join().getError().getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

            node.security.allow("user", Operation.OPERATION_WRITE, Resource.RESOURCE_TRANSACTIONAL_ID, "a");
            ProducerIdAndEpoch producer =
                    transactions.init(user, "a", 600_000, null).join();
            assertThat(refusal(() -> transactions.writable(user, "orders", 0)).getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
            assertThat(refusal(() -> transactions.writable(NODE, "__transactions", 0))
                            .getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
            assertThat(refusal(() -> transactions.addOffsets(user, "a", producer, "g"))
                            .getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED);

            transactions
                    .addPartitions(user, "a", producer, List.of(transactions.writable(NODE, "orders", 0)))
                    .join();
            transactions.addOffsets(NODE, "a", producer, "g").join();
            assertThat(describe(node, NODE, "a").getPartitionsList())
                    .extracting(TransactionPartition::getTopic)
                    .containsExactlyInAnyOrder("orders", "__consumer_offsets");
            assertThat(describe(node, user, "a").getPartitionsList()).isEmpty();
        }
    }

    @Test
    void shouldLetAnOperatorAbortByIdOrInOnePartition(@TempDir Path path) {
        try (TestDataPlane data = new TestDataPlane(path);
                TestBroker node = new TestBroker(data)) {
            TransactionOperations transactions = node.broker.transactions();
            TestProducer hanging = new TestProducer(data, "hanging");
            hanging.send(0, 10);
            TestProducer slow = new TestProducer(data, "slow");
            slow.send(0, 10);
            data.leader(2);
            var list = ListOpenTransactionsRequest.newBuilder()
                    .setTopic(TestDataPlane.NAME)
                    .build();
            assertThat(transactions.listOpenTransactions(NODE, list).join().getTransactionsList())
                    .extracting(OpenTransaction::getProducerId)
                    .containsExactly(hanging.identity().id(), slow.identity().id());

            var abort = AbortHangingTransactionRequest.newBuilder()
                    .setTopic(TestDataPlane.NAME)
                    .setProducerId(hanging.identity().id());
            assertThat(refusal(() -> transactions.abortHangingTransaction(
                                    NODE,
                                    abort.clone().setProducerEpoch(1 << 16).build()))
                            .getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
            transactions.abortHangingTransaction(NODE, abort.build()).join();
            assertThat(transactions.listOpenTransactions(NODE, list).join().getLastStableOffset())
                    .isEqualTo(1);

            data.leader(1);
            transactions
                    .abortTransaction(
                            NODE,
                            AbortTransactionRequest.newBuilder()
                                    .setTransactionalId("slow")
                                    .build())
                    .join();
            await().pollDelay(Duration.ZERO).until(() -> data.partition(0).lastStableOffset() == 4);
            assertThat(describe(node, NODE, "slow").getEndCause()).isEqualTo(EndCause.END_CAUSE_OPERATOR);
        }
    }
}
