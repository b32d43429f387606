// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;

/** Looks up the end offset of a leader epoch, which a consumer uses to detect truncation. */
public record OffsetForLeaderEpoch(PartitionQueries queries) implements Handler<OffsetForLeaderEpochRequestData> {

    @Override
    public void handle(Call call, OffsetForLeaderEpochRequestData request) {
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        List<CompletableFuture<EpochEndOffset>> parts = new ArrayList<>();
        request.topics().forEach(topic -> {
            OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(results);
            topic.partitions().forEach(asked -> {
                EpochEndOffset result = new EpochEndOffset().setPartition(asked.partition());
                results.partitions().add(result);
                var target = new PartitionQueries.Target(topic.topic(), asked.partition(), asked.currentLeaderEpoch());
                parts.add(queries.epochEnd(call.caller(), target, asked.leaderEpoch())
                        .handle((end, failure) -> failure != null
                                ? result.setErrorCode(Codes.readCode(failure))
                                : result.setLeaderEpoch(end.leaderEpoch()).setEndOffset(end.endOffset())));
            });
        });
        call.answer(Futures.all(parts).thenApply(done -> response));
    }
}
