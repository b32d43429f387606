// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.records.Topics.Named;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.Operation;
import io.varve.replication.Partition;
import io.varve.replication.Role;
import io.varve.replication.producer.ProducerView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;

/** Which idempotent producers write to partitions that this node leads or follows. */
public final class DescribeProducers implements Handler<DescribeProducersRequestData> {
    private final Topics topics;

    public DescribeProducers(KafkaNode node) {
        this.topics = new Topics(node);
    }

    @Override
    public void handle(Call call, DescribeProducersRequestData request) {
        DescribeProducersResponseData answer = new DescribeProducersResponseData();
        List<CompletableFuture<?>> parts = new ArrayList<>();
        request.topics().forEach(asked -> {
            Named topic = topics.find(call.caller(), Operation.OPERATION_READ, asked.name(), Uuid.ZERO_UUID);
            TopicResponse results = new TopicResponse().setName(asked.name());
            answer.topics().add(results);
            asked.partitionIndexes().forEach(partition -> {
                PartitionResponse result =
                        new PartitionResponse().setPartitionIndex(partition).setErrorMessage(null);
                results.partitions().add(result);
                parts.add(find(topic, result));
            });
        });
        call.answer(
                CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new)).thenApply(done -> answer));
    }

    private CompletableFuture<?> find(Named topic, PartitionResponse result) {
        Partition partition = topics.here(topic, result.partitionIndex());
        Role role = partition == null ? null : partition.status().state();
        if (partition == null || (role != Role.LEADING && role != Role.FOLLOWING)) {
            result.setErrorCode(topic.whyMissing(result.partitionIndex()).code());
            return CompletableFuture.completedFuture(null);
        }
        return partition
                .producers()
                .thenAccept(known -> result.setActiveProducers(
                        known.stream().map(DescribeProducers::state).toList()));
    }

    /** Without what only transactions have. */
    private static ProducerState state(ProducerView producer) {
        return new ProducerState()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setLastSequence(producer.lastSequence())
                .setLastTimestamp(producer.lastSeenMillis())
                .setCoordinatorEpoch(-1);
    }
}
