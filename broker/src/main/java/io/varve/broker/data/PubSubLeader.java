// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.internal.v1.ForwardConsumeResponse;
import io.varve.proto.internal.v1.ForwardPublishRequest;
import io.varve.proto.internal.v1.ForwardPublishResponse;
import io.varve.proto.internal.v1.PublishedBatch;
import io.varve.proto.v1.PublishResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The leader's side of {@code PubSubService}. The node that serves the client, which may be this one, checks ACLs and quotas, counts refusals and
 * retries. Futures complete on any thread. <i>Thread-safe</i>; no method blocks.
 */
public final class PubSubLeader {
    private final DataPlane plane;

    public PubSubLeader(DataPlane plane) {
        this.plane = plane;
    }

    public CompletableFuture<ForwardPublishResponse> publish(ForwardPublishRequest request, Duration timeout) {
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        same -> append(same, timeout), plane.resources().calls());
    }

    private CompletableFuture<ForwardPublishResponse> append(ForwardPublishRequest request, Duration timeout) {
        // The batches time out before the call does, so that the response names the partition that is slow.
        int timeoutMillis = (int) Math.max(1, timeout.toMillis() * 7 / 8);
        try (Appender appender = plane.appender(Caller.cluster(), AppendOrigin.PUBLISHER)) {
            TopicAccess topic = requireId(appender.topic(request.getTopic()), request.getTopicId());
            List<CompletableFuture<PublishResult>> results = new ArrayList<>();
            for (PublishedBatch batch : request.getBatchesList()) {
                var result = PublishResult.newBuilder().setPartition(batch.getPartition());
                results.add(appender.commit(
                                topic, batch.getPartition(), batch.getBatch(), timeoutMillis, request.getClient())
                        .thenApply(result::setOffset)
                        .exceptionally(failure -> result.setOffset(-1).setError(BrokerException.errorOf(failure)))
                        .thenApply(PublishResult.Builder::build));
            }
            return Futures.all(results)
                    .thenApply(all -> ForwardPublishResponse.newBuilder()
                            .addAllResults(all)
                            .setThrottleMs(appender.throttleMillis())
                            .build());
        }
    }

    /** Opens the session for one {@link #consume}. It ignores stalls, because the call's deadline ends them. */
    public ReadSession reads() {
        return plane.reads(Caller.cluster(), (why, othersWait) -> {});
    }

    /** The response stays charged to the read budget until the session is closed. */
    public CompletableFuture<ForwardConsumeResponse> consume(
            ReadSession session, ForwardConsumeRequest request, Duration timeout) {
        try {
            TopicAccess topic =
                    requireId(session.topic(request.getRead().getTopic(), TopicAccess.NO_ID), request.getTopicId());
            return RecordRead.startForMember(session, Caller.cluster().during("", "", timeout), topic, request)
                    .thenApply(read -> {
                        session.sending(read.getSerializedSize());
                        return ForwardConsumeResponse.newBuilder().setRead(read).build();
                    });
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    /** The client was authorized for the name, so the id only confirms that the topic was not recreated. */
    private static TopicAccess requireId(TopicAccess topic, ByteString id) {
        UUID wanted = Uuids.fromBytes(id);
        if (!topic.image().id().equals(wanted)) {
            throw new BrokerException(PartitionLookup.unknownTopic(wanted));
        }
        return topic;
    }
}
