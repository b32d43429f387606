// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigs;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.replication.PartitionStatus;
import io.varve.replication.Role;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Deletes the records before an offset. */
public final class DeleteRecords implements Handler<DeleteRecordsRequestData> {
    private final KafkaNode node;

    public DeleteRecords(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, DeleteRecordsRequestData request) {
        DeleteRecordsResponseData answer = new DeleteRecordsResponseData();
        DeleteRecordsRequest.Builder wanted = DeleteRecordsRequest.newBuilder();
        for (DeleteRecordsTopic topic : request.topics()) {
            boolean isAllowed = AuthorizedOperations.mayTopic(call, Operation.OPERATION_DELETE, topic.name());
            for (DeleteRecordsPartition partition : topic.partitions()) {
                Errors problem = isAllowed ? problem(topic.name(), partition) : Errors.TOPIC_AUTHORIZATION_FAILED;
                if (problem == Errors.NONE) {
                    wanted.addPartitions(RecordsToDelete.newBuilder()
                            .setTopic(topic.name())
                            .setPartition(partition.partitionIndex())
                            .setBeforeOffset(partition.offset()));
                } else {
                    add(answer, topic.name(), partition.partitionIndex(), -1, problem);
                }
            }
        }
        if (wanted.getPartitionsCount() == 0) {
            call.answer(answer);
            return;
        }
        call.answer(node.administration()
                .by(call.caller())
                .deleteRecords(wanted.build())
                .thenApply(done -> {
                    done.getResultsList()
                            .forEach(result -> add(
                                    answer,
                                    result.getTopic(),
                                    result.getPartition(),
                                    result.getLogStartOffset(),
                                    result.hasError() ? Codes.of(result.getError()) : Errors.NONE));
                    return answer;
                }));
    }

    /** Only a leader knows which offsets there are. */
    private Errors problem(String name, DeleteRecordsPartition wanted) {
        TopicImage topic = node.image().get().topic(name).orElse(null);
        if (topic == null || topic.partition(wanted.partitionIndex()).isEmpty()) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (topic.internal()) {
            return Errors.INVALID_TOPIC_EXCEPTION;
        }
        if (!TopicConfigs.isDeleted(topic)) {
            return Errors.POLICY_VIOLATION;
        }
        PartitionStatus partition = node.data()
                .queries()
                .status(topic.id(), wanted.partitionIndex())
                .orElse(null);
        if (partition == null || partition.state() != Role.LEADING) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        return wanted.offset() < -1 || wanted.offset() > partition.positions().highWatermark()
                ? Errors.OFFSET_OUT_OF_RANGE
                : Errors.NONE;
    }

    private static void add(DeleteRecordsResponseData answer, String name, int partition, long start, Errors error) {
        DeleteRecordsTopicResult topic = answer.topics().find(name);
        if (topic == null) {
            topic = new DeleteRecordsTopicResult().setName(name);
            answer.topics().add(topic);
        }
        topic.partitions()
                .add(new DeleteRecordsPartitionResult()
                        .setPartitionIndex(partition)
                        .setLowWatermark(start)
                        .setErrorCode(error.code()));
    }
}
