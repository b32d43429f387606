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

/** Tells where partitions begin and end, and which offset a timestamp has. For read_committed they end at the last stable offset (T16). */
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
                if (asked.timestamp() < ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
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

    private CompletableFuture<OffsetAnswer.Found> find(
            Call call, String topic, ListOffsetsPartition asked, ReadIsolation isolation) {
        var target = new PartitionQueries.Target(topic, asked.partitionIndex(), asked.currentLeaderEpoch());
        if (asked.timestamp() >= 0) {
            return queries.offset(call.caller(), target, asked.timestamp(), isolation);
        }
        Position position = isEarliest(asked.timestamp()) ? Position.EARLIEST : Position.LATEST;
        return queries.offset(
                call.caller(),
                target,
                asked.timestamp() == ListOffsetsRequest.MAX_TIMESTAMP ? Position.MAX_TIMESTAMP : position,
                isolation);
    }

    /** There is no tiered storage, so all records are local. */
    private static boolean isEarliest(long timestamp) {
        return timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
                || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
    }

    /** The offset stays -1 if no record is as new as the timestamp, and for the positions of tiered storage. */
    private static ListOffsetsPartitionResponse fill(
            ListOffsetsPartitionResponse result, long asked, OffsetAnswer.Found found, short version) {
        boolean isByTime = asked >= 0 || asked == ListOffsetsRequest.MAX_TIMESTAMP;
        if (isByTime
                ? found.timestampMillis() != OffsetAnswer.NO_TIMESTAMP
                : isEarliest(asked) || asked == ListOffsetsRequest.LATEST_TIMESTAMP) {
            result.setOffset(found.offset()).setTimestamp(found.timestampMillis());
            if (version >= FIRST_VERSION_WITH_EPOCHS) {
                result.setLeaderEpoch(found.leaderEpoch());
            }
        }
        return result;
    }
}
