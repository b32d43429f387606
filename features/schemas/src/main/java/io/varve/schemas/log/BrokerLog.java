// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.log;

import com.google.protobuf.Message;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reaches the registry's partition through the broker's unary calls, as the node itself.
 *
 * @param hasLease whether the controller has heard from this node so recently that it cannot have replaced it as a leader
 */
public record BrokerLog(DataPlane data, Controller controller, Supplier<CompletableFuture<Boolean>> hasLease)
        implements RegistryLog {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final int READ_RECORDS = 2000;

    @Override
    public @Nullable Topic topic() {
        return topic(data.router().image());
    }

    public static @Nullable Topic topic(MetadataImage image) {
        TopicImage topic = SchemaTopic.find(image);
        return topic == null
                ? null
                : new Topic(
                        topic.name(),
                        topic.id(),
                        topic.partitions().get(0).lastUncleanEpoch(),
                        topic.mode().kind(),
                        SchemaTopic.isOwned(topic),
                        Long.parseLong(TopicConfigCatalog.value(topic, TopicConfigCatalog.DELETE_RETENTION_MS)));
    }

    @Override
    public CompletableFuture<Void> confirmMetadata() {
        if (data.progress().isCutOff()) { // P69
            return CompletableFuture.failedFuture(
                    new BrokerException(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, "it is cut off from the cluster"));
        }
        MetadataImage image = data.router().image();
        if (SchemaTopic.find(image) == null) {
            // Another node may just have created the topic. A validation writes nothing, and completes when this node
            // has the controller's image.
            return bounded(controller.createTopics(List.of(), true).thenAccept(none -> {}));
        }
        return bounded(hasLease.get().thenAccept(isValid -> {
            if (!isValid) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, "it has no contact with the controller");
            }
        }));
    }

    @Override
    public CompletableFuture<Long> startOffset(Topic topic) {
        return offset(OffsetQuery.newBuilder().setTopic(topic.name()).setBeginning(true));
    }

    @Override
    public CompletableFuture<Long> endOffset(Topic topic) {
        return offset(OffsetQuery.newBuilder().setTopic(topic.name()).setEnd(true));
    }

    private CompletableFuture<Long> offset(OffsetQuery.Builder query) {
        return bounded(data.queries()
                .find(List.of(query.build()), QUERY_TIMEOUT)
                .thenApply(results -> {
                    if (results.get(0).hasError()) {
                        throw new BrokerException(results.get(0).getError());
                    }
                    return results.get(0).getOffset();
                }));
    }

    @Override
    public CompletableFuture<ReadResponse> read(Topic topic, long offset) {
        ReadSession session = data.reads(Caller.cluster().during("", "", QUERY_TIMEOUT), (why, othersWait) -> {});
        var request = ReadRequest.newBuilder()
                .setTopic(topic.name())
                .setOffset(offset)
                .setMaxRecords(READ_RECORDS);
        return bounded(session.read(request.build())).whenComplete((response, failure) -> session.close());
    }

    @Override
    public CompletableFuture<?> appendIf(Topic topic, List<NewRecord> records, long endOffset) {
        return data.appends()
                .appendIf(
                        Caller.cluster().during("", "", ChangeWriter.TIMEOUT),
                        AppendIfRequest.newBuilder()
                                .setTopic(topic.name())
                                .addAllRecords(records)
                                .setExpectedEndOffset(endOffset)
                                .build());
    }

    @Override
    public <R extends Message> CompletableFuture<R> atLeader(
            Topic topic, Message request, Class<R> responseType, Supplier<CompletableFuture<R>> local) {
        LeaderRouter.Route route = data.router().toPartition(topic.id(), 0);
        return route.isLocal()
                ? local.get()
                : route.forward(
                        request, responseType, ChangeWriter.TIMEOUT.plus(QUERY_TIMEOUT), LeaderRouter.Effect.CHANGE);
    }

    private static <T> CompletableFuture<T> bounded(CompletableFuture<T> call) {
        return Futures.withBrokerErrors(call.orTimeout(QUERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    }
}
