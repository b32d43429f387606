// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.records.Topics.Named;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.Operation;
import io.varve.replication.Partition;
import io.varve.replication.PartitionStatus;
import io.varve.replication.Role;
import io.varve.storage.EpochEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Where the records of a leader epoch end: a consumer sees by it that what it has read is gone. */
public final class EpochEnds implements Handler<OffsetForLeaderEpochRequestData> {
    private final Topics topics;

    public EpochEnds(KafkaNode node) {
        this.topics = new Topics(node);
    }

    @Override
    public void handle(Call call, OffsetForLeaderEpochRequestData request) {
        OffsetForLeaderEpochResponseData answer = new OffsetForLeaderEpochResponseData();
        List<CompletableFuture<?>> parts = new ArrayList<>();
        request.topics().forEach(asked -> {
            Named topic = topics.find(call.caller(), Operation.OPERATION_DESCRIBE, asked.topic(), Uuid.ZERO_UUID);
            OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(asked.topic());
            answer.topics().add(results);
            asked.partitions().forEach(partition -> {
                EpochEndOffset result = new EpochEndOffset().setPartition(partition.partition());
                results.partitions().add(result);
                parts.add(find(topic, partition, result));
            });
        });
        call.answer(
                CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new)).thenApply(done -> answer));
    }

    private CompletableFuture<?> find(Named topic, OffsetForLeaderPartition asked, EpochEndOffset result) {
        Partition partition = topics.here(topic, asked.partition());
        Errors error = partition == null
                ? topic.whyMissing(asked.partition())
                : problem(partition.status(), asked.currentLeaderEpoch());
        if (partition == null || error != Errors.NONE) {
            result.setErrorCode(error.code());
            return CompletableFuture.completedFuture(null);
        }
        PartitionStatus now = partition.status();
        if (asked.leaderEpoch() < 0 || asked.leaderEpoch() > now.leaderEpoch()) {
            return CompletableFuture.completedFuture(null); // -1 for both says that there is no such epoch
        }
        return partition.epochs().thenAccept(epochs -> {
            int epoch = asked.leaderEpoch();
            int before = epoch; // or this one, if those of its time are gone
            long end = now.positions().logEndOffset();
            for (EpochEntry entry : epochs) {
                if (entry.leaderEpoch() > asked.leaderEpoch()) {
                    end = entry.startOffset();
                    epoch = before;
                    break;
                }
                before = entry.leaderEpoch();
            }
            result.setLeaderEpoch(epoch).setEndOffset(end);
        });
    }

    private static Errors problem(PartitionStatus status, int believedEpoch) {
        if (status.state() != Role.LEADING) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (believedEpoch <= 0 || believedEpoch == status.leaderEpoch()) { // Epochs begin at 1, so 0 means none.
            return Errors.NONE;
        }
        return believedEpoch < status.leaderEpoch() ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH;
    }
}
