// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.kafka.records.LeaderHints;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.ShareRequestParser;
import io.varve.queue.core.QueueCore.Departure;
import java.util.Map;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponseCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/** Acknowledges records without acquiring more, and answers when that is stored (Q5). Version 2 adds renewals. */
public record ShareAcknowledge(ShareSessions sessions, LeaderHints hints)
        implements Handler<ShareAcknowledgeRequestData> {

    @Override
    public void handle(Call call, ShareAcknowledgeRequestData request) {
        ShareSessions.Key key = sessions.authorize(call, request.groupId(), request.memberId());
        int epoch = request.shareSessionEpoch();
        if (epoch == ShareRequestMetadata.INITIAL_EPOCH) {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception("only a ShareFetch can open a share session");
        }
        Acknowledgements acks = Acknowledgements.of(request);
        int lockMillis = sessions.lockMillis(key);
        sessions.next(call, key, epoch, session -> {
            var acknowledged = acks.apply(session.queue());
            if (epoch == ShareRequestMetadata.FINAL_EPOCH) {
                session.close(Departure.LOST); // Q7: the member may have begun to work on what it leaves behind.
            }
            var unused = acknowledged.thenAccept(results -> call.connection()
                    .execute(() -> call.answer(response(results).setAcquisitionLockTimeoutMs(lockMillis))));
        });
    }

    private ShareAcknowledgeResponseData response(Map<SharePartition, PartitionResult> results) {
        ShareAcknowledgeResponseData response = new ShareAcknowledgeResponseData()
                .setResponses(new ShareAcknowledgeTopicResponseCollection(ShareRequestParser.roomFor(results.size())));
        results.forEach((partition, result) -> {
            ShareAcknowledgeTopicResponse topic = response.responses().find(partition.kafkaId());
            if (topic == null) {
                topic = new ShareAcknowledgeTopicResponse().setTopicId(partition.kafkaId());
                response.responses().add(topic);
            }
            PartitionData data = new PartitionData()
                    .setPartitionIndex(partition.index())
                    .setErrorCode(result.error().code())
                    .setErrorMessage(result.message());
            data.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
            if (result.needsLeader()) {
                hints.add(response, data, partition.topicId());
            }
            topic.partitions().add(data);
        });
        return response;
    }
}
