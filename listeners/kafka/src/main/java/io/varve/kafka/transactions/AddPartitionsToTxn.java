// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.transactions;

import io.varve.broker.error.BrokerException;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;

/** Adds partitions to a V1 producer's transaction: all of them or none. Versions from 4 on are used only between Kafka's brokers. */
public record AddPartitionsToTxn(TransactionOperations transactions) implements Handler<AddPartitionsToTxnRequestData> {

    @Override
    public void handle(Call call, AddPartitionsToTxnRequestData request) {
        String id = request.v3AndBelowTransactionalId();
        transactions.requireWrite(call.caller(), id);
        List<PartitionId> partitions = new ArrayList<>();
        Map<TopicPartition, Errors> results = new HashMap<>();
        boolean hasFailed = false;
        for (var topic : request.v3AndBelowTopics()) {
            for (int partition : topic.partitions()) {
                Errors result = Errors.OPERATION_NOT_ATTEMPTED;
                try {
                    partitions.add(transactions.writable(call.caller(), topic.name(), partition));
                } catch (BrokerException refusal) {
                    result = Codes.of(refusal.error());
                    hasFailed = true;
                }
                results.put(new TopicPartition(topic.name(), partition), result);
            }
        }
        if (hasFailed) {
            call.answer(response(id, results));
            return;
        }
        var producer = new ProducerIdAndEpoch(request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch());
        TransactionErrors.answer(call, transactions.addPartitions(call.caller(), id, producer, partitions), added -> {
            results.replaceAll((partition, result) -> Errors.NONE);
            return response(id, results);
        });
    }

    private static AddPartitionsToTxnResponseData response(String id, Map<TopicPartition, Errors> results) {
        return new AddPartitionsToTxnResponseData()
                .setResultsByTopicV3AndBelow(AddPartitionsToTxnResponse.resultForTransaction(id, results)
                        .topicResults());
    }
}
