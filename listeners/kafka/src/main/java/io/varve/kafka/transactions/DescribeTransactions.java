// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.error.Futures;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;

/** Describes transactional ids that this node coordinates. */
public record DescribeTransactions(TransactionOperations transactions)
        implements Handler<DescribeTransactionsRequestData> {

    @Override
    public void handle(Call call, DescribeTransactionsRequestData request) {
        call.answer(Futures.all(request.transactionalIds().stream()
                        .map(id -> transactions.describeLocal(call.caller(), id))
                        .toList())
                .thenApplyAsync(
                        found -> new DescribeTransactionsResponseData()
                                .setTransactionStates(found.stream()
                                        .map(one -> encode(one, call))
                                        .toList()),
                        call.connection()::execute));
    }

    private static TransactionState encode(TransactionDescription found, Call call) {
        TransactionState state = new TransactionState().setTransactionalId(found.getTransactionalId());
        if (found.hasError()) {
            return state.setErrorCode(
                    TransactionErrors.ofCoordinator(found.getError(), call).code());
        }
        for (TransactionPartition partition : found.getPartitionsList()) {
            TopicData topic = state.topics().find(partition.getTopic());
            if (topic == null) {
                topic = new TopicData().setTopic(partition.getTopic());
                state.topics().add(topic);
            }
            topic.partitions().add(partition.getPartition());
        }
        return state.setTransactionState(StateNames.of(found.getState()))
                .setProducerId(found.getProducerId())
                .setProducerEpoch((short) found.getProducerEpoch())
                .setTransactionTimeoutMs(found.getTimeoutMs())
                .setTransactionStartTimeMs(found.getStartTimeMs());
    }
}
