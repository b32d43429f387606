// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.PartitionQueries.Position;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.ReadIsolation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Looks up the start and end offsets of partitions, and offsets by timestamp. For read_committed the end is the last stable offset (T16). */
public record ListOffsets(PartitionQueries queries) implements Handler<ListOffsetsRequestData> {
    private static final short FIRST_VERSION_WITH_EPOCHS = 4;

    @Override
    public void handle(Call call, ListOffsetsRequestData request) {
        ReadIsolation isolation = IsolationLevels.of(request.isolationLevel());
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        List<CompletableFuture<ListOffsetsPartitionResponse>> parts = new ArrayList<>();
        request.topics().forEach(topic -> {
            ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(results);
            topic.partitions().forEach(asked -> {
                ListOffsetsPartitionResponse result =
                        new ListOffsetsPartitionResponse().setPartitionIndex(asked.partitionIndex());
                results.partitions().add(result);
                if (asked.timestamp() < lowestTimestamp(call.version())) {
                    result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                } else {
                    parts.add(find(call, topic.name(), asked, isolation)
                            .handle((found, failure) -> failure != null
                                    ? result.setErrorCode(Codes.readCode(failure))
                                    : fill(result, asked.timestamp(), found, call.version())));
                }
            });
        });
        call.answer(Futures.all(parts).thenApply(done -> response));
    }

    /** Negative timestamps name positions, and later versions have added more of them. */
    private static long lowestTimestamp(short version) {
        return switch (version) {
            case 1, 2, 3, 4, 5, 6 -> ListOffsetsRequest.EARLIEST_TIMESTAMP;
            case 7 -> ListOffsetsRequest.MAX_TIMESTAMP;
            case 8 -> ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
            case 9, 10 -> ListOffsetsRequest.LATEST_TIERED_TIMESTAMP;
            default -> ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP;
        };
    }

    private CompletableFuture<OffsetAnswer.Found> find(
            Call call, String topic, ListOffsetsPartition asked, ReadIsolation isolation) {
        var target = new PartitionQueries.Target(topic, asked.partitionIndex(), asked.currentLeaderEpoch());
        if (asked.timestamp() >= 0) {
            return queries.offset(call.caller(), target, asked.timestamp(), isolation);
        }
        return queries.offset(call.caller(), target, position(asked.timestamp()), isolation);
    }

    private static Position position(long timestamp) {
        return switch ((int) timestamp) {
            case (int) ListOffsetsRequest.EARLIEST_TIMESTAMP -> Position.EARLIEST;
            case (int) ListOffsetsRequest.MAX_TIMESTAMP -> Position.MAX_TIMESTAMP;
            case (int) ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP -> Position.EARLIEST_LOCAL;
            case (int) ListOffsetsRequest.LATEST_TIERED_TIMESTAMP -> Position.LATEST_TIERED;
            case (int) ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP -> Position.EARLIEST_PENDING_UPLOAD;
            default -> Position.LATEST;
        };
    }

    /** The offset stays -1 if no record is as new as the timestamp. */
    private static ListOffsetsPartitionResponse fill(
            ListOffsetsPartitionResponse result, long asked, OffsetAnswer.Found found, short version) {
        boolean isByTime = asked >= 0 || asked == ListOffsetsRequest.MAX_TIMESTAMP;
        if (!isByTime || found.timestampMillis() != OffsetAnswer.NO_TIMESTAMP) {
            result.setOffset(found.offset()).setTimestamp(found.timestampMillis());
            if (version >= FIRST_VERSION_WITH_EPOCHS) {
                result.setLeaderEpoch(found.leaderEpoch());
            }
        }
        return result;
    }
}
