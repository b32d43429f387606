// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/** Assertions about the calls that transactions and conditional appends make between running nodes. Topic {@code orders} must exist. */
final class TransactionsAcrossNodes {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    private TransactionsAcrossNodes() {}

    /** Every step goes through every node, so two of three are forwarded. A step is repeated only where that is safe. */
    static void check(List<TestNode> nodes, String group) throws IOException {
        var init = InitTransactionsRequest.newBuilder()
                .setTransactionalId("across")
                .setTimeoutMs(600_000);
        long offset = 100;
        for (TestNode node : nodes) {
            var transactions = TransactionServiceGrpc.newBlockingStub(node.channel());
            InitTransactionsResponse producer = retried(() -> transactions.initTransactions(init.build()));
            long committed = ++offset;
            retried(() -> node.groups().commitOffsets(offsets(group, producer, committed)));
            retried(() -> transactions.endTransaction(EndTransactionRequest.newBuilder()
                    .setTransactionalId("across")
                    .setProducerId(producer.getProducerId())
                    .setProducerEpoch(producer.getProducerEpoch())
                    .setCommit(true)
                    .build()));
            var fetch = FetchOffsetsRequest.newBuilder().setGroup(group).build();
            retried(() -> assertThat(node.groups().fetchOffsets(fetch).getOffsetsList())
                    .extracting(CommittedOffset::getOffset)
                    .contains(committed));
            retried(() -> assertThat(transactions
                            .listTransactions(ListTransactionsRequest.getDefaultInstance())
                            .getTransactionsList())
                    .extracting(TransactionDescription::getTransactionalId)
                    .containsExactly("across"));
            var append = AppendIfRequest.newBuilder()
                    .setTopic("orders")
                    .setPartition(5)
                    .setExpectedEndOffset(1_000)
                    .addRecords(NewRecord.newBuilder().setValueText("never"));
            retried(() -> assertThat(ErrorReasons.fromThrowable(
                                    catchThrowable(() -> node.records().appendIf(append.build())))
                            .orElseThrow()
                            .getMetadataMap())
                    .containsEntry("expected", "1000")
                    .containsEntry("actual", "0"));
        }
        abortOffsetsInTheirPartition(nodes, init.build(), group, offset);
        Scrapes all = Scrapes.of(nodes);
        assertThat(all.sum("varve_transactions_total")).isPositive();
        assertThat(all.sum("varve_transaction_commit_seconds_count")).isPositive();
        assertThat(all.sum("varve_conditional_appends_total")).isPositive();
    }

    /** An operator's abort goes through the group's shard, and must end the transaction in its partition too (T14, T21). */
    private static void abortOffsetsInTheirPartition(
            List<TestNode> nodes, InitTransactionsRequest init, String group, long committed) {
        var list = ListOpenTransactionsRequest.newBuilder()
                .setTopic(GroupCoordinator.TOPIC)
                .setPartition(GroupSettings.partitionOf(group))
                .build();
        for (TestNode node : nodes) {
            var transactions = TransactionServiceGrpc.newBlockingStub(node.channel());
            InitTransactionsResponse producer = retried(() -> transactions.initTransactions(init));
            retried(() -> node.groups().commitOffsets(offsets(group, producer, committed + 1)));
            OpenTransaction open =
                    retried(() -> transactions.listOpenTransactions(list).getTransactions(0));

            transactions.abortHangingTransaction(AbortHangingTransactionRequest.newBuilder()
                    .setTopic(list.getTopic())
                    .setPartition(list.getPartition())
                    .setProducerId(open.getProducerId())
                    .setProducerEpoch(open.getProducerEpoch())
                    .build());

            assertThat(transactions.listOpenTransactions(list).getTransactionsList())
                    .isEmpty();
            var fetch = FetchOffsetsRequest.newBuilder().setGroup(group).setRequireStable(true);
            assertThat(node.groups().fetchOffsets(fetch.build()).getOffsetsList())
                    .noneMatch(CommittedOffset::hasError)
                    .extracting(CommittedOffset::getOffset)
                    .contains(committed);
        }
    }

    private static CommitOffsetsRequest offsets(String group, InitTransactionsResponse producer, long offset) {
        return CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setTransactionalId("across")
                .setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch())
                .addOffsets(OffsetToCommit.newBuilder().setTopic("orders").setOffset(offset))
                .build();
    }

    private static <T> T retried(Callable<T> call) {
        return await().pollDelay(Duration.ZERO).atMost(LIMIT).ignoreExceptions().until(call, result -> true);
    }
}
