// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.records.Topics.Named;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.Operation;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Where partitions begin and end, and where a time is in them. */
public final class ListOffsets implements Handler<ListOffsetsRequestData> {
    private static final short WITH_EPOCHS = 4; // from this version on

    private final Topics topics;

    public ListOffsets(KafkaNode node) {
        this.topics = new Topics(node);
    }

    @Override
    public void handle(Call call, ListOffsetsRequestData request) {
        ListOffsetsResponseData answer = new ListOffsetsResponseData();
        List<CompletableFuture<?>> parts = new ArrayList<>();
        request.topics().forEach(asked -> {
            Named topic = topics.find(call.caller(), Operation.OPERATION_DESCRIBE, asked.name(), Uuid.ZERO_UUID);
            ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(asked.name());
            answer.topics().add(results);
            asked.partitions().forEach(partition -> {
                ListOffsetsPartitionResponse result =
                        new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                parts.add(find(topic, partition, result, call.version() >= WITH_EPOCHS));
            });
        });
        call.answer(
                CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new)).thenApply(done -> answer));
    }

    private CompletableFuture<?> find(
            Named topic, ListOffsetsPartition asked, ListOffsetsPartitionResponse result, boolean withEpoch) {
        if (asked.timestamp() < ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
            result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
            return CompletableFuture.completedFuture(null);
        }
        Partition partition = topics.here(topic, asked.partitionIndex());
        if (partition == null) {
            result.setErrorCode(topic.whyMissing(asked.partitionIndex()).code());
            return CompletableFuture.completedFuture(null);
        }
        int epoch = partition.status().leaderEpoch();
        // Epochs begin at 1. A client that leaves the field at 0 works on a new Kafka topic, so 0 means none.
        if (asked.currentLeaderEpoch() > 0 && asked.currentLeaderEpoch() != epoch) {
            result.setErrorCode(
                    (asked.currentLeaderEpoch() < epoch ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH)
                            .code());
            return CompletableFuture.completedFuture(null);
        }
        return position(partition, asked.timestamp()).thenAccept(answer -> {
            if (answer instanceof OffsetAnswer.Refused refused) {
                result.setErrorCode(Codes.of(refused.reason()).code());
            } else if (answer instanceof OffsetAnswer.Found found && isRecord(asked.timestamp(), found)) {
                result.setOffset(found.offset()).setTimestamp(found.timestampMillis());
                if (withEpoch) {
                    result.setLeaderEpoch(found.leaderEpoch());
                }
            } // else there is none, which -1 says
        });
    }

    private static CompletableFuture<OffsetAnswer> position(Partition partition, long timestamp) {
        if (timestamp >= 0) {
            return partition.at(timestamp);
        }
        if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
            return partition.atNewestTime();
        }
        // Nothing is kept anywhere else: what is local is all.
        return timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
                        || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP
                ? partition.beginning()
                : partition.end();
    }

    /** A time has no offset where no record is as new. */
    private static boolean isRecord(long asked, OffsetAnswer.Found found) {
        return asked == ListOffsetsRequest.LATEST_TIMESTAMP
                || asked == ListOffsetsRequest.EARLIEST_TIMESTAMP
                || asked == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP
                || ((asked >= 0 || asked == ListOffsetsRequest.MAX_TIMESTAMP)
                        && found.timestampMillis() != OffsetAnswer.NO_TIMESTAMP);
    }
}
