// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.replication.producer.ProducerView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;

/** Lists the idempotent and transactional producers of partitions that this node leads or follows. */
public record DescribeProducers(PartitionQueries queries) implements Handler<DescribeProducersRequestData> {

    @Override
    public void handle(Call call, DescribeProducersRequestData request) {
        DescribeProducersResponseData response = new DescribeProducersResponseData();
        List<CompletableFuture<PartitionResponse>> parts = new ArrayList<>();
        request.topics().forEach(topic -> {
            TopicResponse results = new TopicResponse().setName(topic.name());
            response.topics().add(results);
            topic.partitionIndexes().forEach(partition -> {
                PartitionResponse result =
                        new PartitionResponse().setPartitionIndex(partition).setErrorMessage(null);
                results.partitions().add(result);
                parts.add(queries.producers(call.caller(), new PartitionQueries.Target(topic.name(), partition, -1))
                        .handle((producers, failure) -> failure != null
                                ? result.setErrorCode(Codes.readCode(failure))
                                : result.setActiveProducers(producers.stream()
                                        .map(DescribeProducers::state)
                                        .toList())));
            });
        });
        call.answer(Futures.all(parts).thenApply(done -> response));
    }

    private static ProducerState state(ProducerView producer) {
        return new ProducerState()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setLastSequence(producer.lastSequence())
                .setLastTimestamp(producer.lastSeenMillis())
                .setCoordinatorEpoch(producer.coordinatorEpoch())
                .setCurrentTxnStartOffset(producer.transactionFirstOffset());
    }
}
