// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.internal.v1.ForwardAppendRequest;
import io.varve.proto.internal.v1.ForwardAppendResponse;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendIfResponse;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.Murmur2;
import io.varve.record.RecordHeader;
import io.varve.record.RecordLabel;
import io.varve.record.Sizes;
import io.varve.replication.Append;
import io.varve.replication.Partition;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Encodes the records of a unary call as one batch and appends it, here or through the leader. <i>Thread-safe</i>; no method blocks. */
public final class RecordAppends {
    /** In an error's metadata: the index in the request of the record that caused it. */
    static final String RECORD = "recordIndex";

    private final DataPlane plane;
    private final AtomicInteger roundRobin = new AtomicInteger();

    RecordAppends(DataPlane plane) {
        this.plane = plane;
    }

    /** The future completes on any thread, and fails with a {@link BrokerException}. */
    public CompletableFuture<AppendResponse> append(Caller caller, AppendRequest request) {
        return append(caller, request, null, AppendOrigin.GRPC_UNARY);
    }

    /** As {@link #append}, but only if the partition ends at the expected offset (T25). */
    public CompletableFuture<AppendIfResponse> appendIf(Caller caller, AppendIfRequest request) {
        return appendIf(caller, request, AppendOrigin.GRPC_UNARY);
    }

    CompletableFuture<AppendIfResponse> appendIf(Caller caller, AppendIfRequest request, AppendOrigin origin) {
        AppendRequest plain = AppendRequest.newBuilder()
                .setTopic(request.getTopic())
                .setPartition(request.getPartition())
                .addAllRecords(request.getRecordsList())
                .setAllowForward(!request.hasAllowForward() || request.getAllowForward())
                .build();
        int count = request.getRecordsCount();
        return append(caller, plain, request, origin)
                .thenApply(appended -> AppendIfResponse.newBuilder()
                        .setEndOffset(appended.getBaseOffset() + count)
                        .setThrottleMs(appended.getThrottleMs())
                        .build());
    }

    /** The forwarding node knows the client, so it counts the refusals. It receives none for a request without acknowledgements. */
    CompletableFuture<AppendResponse> appendForwarded(Caller caller, AppendRequest request) {
        AppendRequest local = request.toBuilder().setAllowForward(false).build();
        return append(
                caller,
                local,
                null,
                request.getAcks() == Acks.ACKS_NONE ? AppendOrigin.GRPC_UNARY : AppendOrigin.FORWARDED);
    }

    /** @param conditional the client's request if it has a condition */
    private CompletableFuture<AppendResponse> append(
            Caller caller, AppendRequest request, @Nullable AppendIfRequest conditional, AppendOrigin origin) {
        Appender appender = plane.appender(caller, origin);
        try {
            TopicAccess topic = appender.topic(request.getTopic());
            // R2: the leader cannot check this for a forwarded request, which runs as the cluster.
            appender.requireWritable(topic, conditional != null);
            int partition = check(caller, topic.image(), request);
            boolean forward = !request.hasAllowForward() || request.getAllowForward();
            Route route = plane.router().toPartition(topic.name(), partition, forward);
            return route.isLocal()
                    ? local(appender, caller, topic, partition, request, conditional)
                    : remote(
                            appender,
                            caller,
                            topic,
                            route,
                            request.toBuilder().setPartition(partition).build(),
                            conditional);
        } catch (BrokerException refusal) {
            appender.countRefusal(refusal.error());
            return CompletableFuture.failedFuture(refusal);
        } finally {
            appender.close();
        }
    }

    /** Returns the partition of a request that is acceptable. */
    private int check(Caller caller, TopicImage topic, AppendRequest request) {
        refuseWhileThrottled(caller, caller.produced(0));
        if (request.getAcks() == Acks.UNRECOGNIZED) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                    "topic " + topic.name() + ": acks must be 1 (NONE), 2 (LEADER) or 3 (ALL), but is "
                            + request.getAcksValue());
        }
        if (request.getRecordsCount() == 0) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "topic " + topic.name() + ": the request has no records to append");
        }
        if (TopicConfigCatalog.isCompacted(topic)) {
            requireKeys(topic, request);
        }
        if (request.hasPartition()) {
            return request.getPartition();
        }
        int byKeys = partitionOfKeys(topic, request);
        return byKeys >= 0
                ? byKeys
                : Math.floorMod(roundRobin.getAndIncrement(), topic.partitions().size());
    }

    /** Returns the partition that all keys belong to, or -1 if there is no key. Elsewhere, a key would miss its order and its tombstone. */
    private static int partitionOfKeys(TopicImage topic, AppendRequest request) {
        int shared = -1;
        for (int i = 0; i < request.getRecordsCount(); i++) {
            ByteString key = key(request.getRecords(i));
            int partition = key == null
                    ? shared
                    : Murmur2.partitionOf(key.toByteArray(), topic.partitions().size());
            if (shared >= 0 && partition != shared) {
                throw new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "topic " + topic.name() + ": an append writes to one partition, but " + label(request, i)
                                + " belongs to partition " + partition + " and the keys before it to partition "
                                + shared,
                        "use Publish, which sends each key to its partition, or set partition to force all records into one",
                        Map.of("topic", topic.name(), RECORD, Integer.toString(i))));
            }
            shared = partition;
        }
        return shared;
    }

    /** A unary call has no stream that the node could stop reading. */
    public static void refuseWhileThrottled(Caller caller, int throttleMillis) {
        if (throttleMillis > 0) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    caller.principal() + " has exceeded its quota: wait " + throttleMillis
                            + " ms (throttle_ms) before the next request");
        }
    }

    /** A compacted topic would keep a record without a key forever. */
    private static void requireKeys(TopicImage topic, AppendRequest request) {
        for (int i = 0; i < request.getRecordsCount(); i++) {
            if (key(request.getRecords(i)) == null) {
                throw new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_INVALID_RECORD,
                        "topic " + topic.name() + " is compacted, so every record needs a key: " + label(request, i),
                        "give every record a key, or set cleanup.policy=delete",
                        Map.of("topic", topic.name(), RECORD, Integer.toString(i))));
            }
        }
    }

    private CompletableFuture<AppendResponse> remote(
            Appender appender,
            Caller caller,
            TopicAccess topic,
            Route route,
            AppendRequest request,
            @Nullable AppendIfRequest conditional) {
        Runnable release = appender.chargeOrRefuse(request.getSerializedSize());
        int throttleMillis = caller.produced(request.getSerializedSize());
        caller.activity().wrote(topic.name(), BatchHeader.NO_PRODUCER_ID, request.getSerializedSize());
        return (conditional == null ? forward(caller, route, request) : forward(caller, route, conditional))
                .whenComplete((response, failure) -> {
                    release.run();
                    if (failure != null) {
                        appender.countRefusal(BrokerException.errorOf(failure));
                    }
                })
                .thenApply(response -> response.toBuilder()
                        .setThrottleMs(Math.max(response.getThrottleMs(), throttleMillis))
                        .build());
    }

    private CompletableFuture<AppendResponse> forward(Caller caller, Route route, AppendRequest request) {
        var forwarded = ForwardAppendRequest.newBuilder().setRequest(request).build();
        return route.forward(forwarded, ForwardAppendResponse.class, caller.timeLeft(), Effect.CHANGE)
                .thenApply(ForwardAppendResponse::getResponse);
    }

    /** The request goes to the peer port as it is. A node without that method refuses it, whereas it would ignore an unknown field. */
    private CompletableFuture<AppendResponse> forward(Caller caller, Route route, AppendIfRequest request) {
        return route.forward(request, AppendIfResponse.class, caller.timeLeft(), Effect.CHANGE)
                .thenApply(response -> AppendResponse.newBuilder()
                        .setBaseOffset(response.getEndOffset() - request.getRecordsCount())
                        .setThrottleMs(response.getThrottleMs())
                        .build());
    }

    private CompletableFuture<AppendResponse> local(
            Appender appender,
            Caller caller,
            TopicAccess topic,
            int number,
            AppendRequest request,
            @Nullable AppendIfRequest conditional) {
        Partition partition = plane.lookup.partition(topic.image(), number);
        appender.chargeOrRefuse(0); // The batch itself is charged when it is appended.
        ByteBuffer batch = encode(request, partition);
        ByteBuf bytes = plane.resources()
                .allocator()
                .directBuffer(batch.remaining(), batch.remaining())
                .writeBytes(batch);
        Acks acks = request.getAcks() == Acks.ACKS_UNSPECIFIED ? Acks.ACKS_ALL : request.getAcks();
        int timeoutMillis =
                (int) Math.max(1, Math.min(Integer.MAX_VALUE, caller.timeLeft().toMillis()));
        ProduceBatch.Terms terms = conditional == null
                ? ProduceBatch.Terms.NONE
                : new ProduceBatch.Terms("", conditional.getExpectedEndOffset());
        CompletableFuture<Long> appended = appender.append(
                topic, new ProduceBatch(0, topic.id(), number, Append.ANY_EPOCH, acks, timeoutMillis, terms, bytes), 0);
        if (acks == Acks.ACKS_NONE) {
            // A batch that waits for the schema registry must not be overtaken by the next call.
            appender.afterSubmitted(() -> appended.complete(-1L));
        }
        // Only a refused timestamp needs the records again, so others do not stay on the heap.
        boolean isTimed = request.getRecordsList().stream().anyMatch(NewRecord::hasTimestampMs);
        AppendRequest kept = isTimed ? request : AppendRequest.getDefaultInstance();
        return appended.handle((baseOffset, failure) -> {
            if (failure != null) {
                throw new BrokerException(withRecord(kept, BrokerException.errorOf(failure)));
            }
            return AppendResponse.newBuilder()
                    .setPartition(number)
                    .setBaseOffset(acks == Acks.ACKS_NONE ? -1 : baseOffset)
                    .setThrottleMs(appender.throttleMillis())
                    .build();
        });
    }

    /** Names the record whose timestamp the partition refused. */
    private static Error withRecord(AppendRequest request, Error error) {
        String refused = error.getMetadataOrDefault(PartitionErrors.TIMESTAMP, "");
        for (int i = 0; i < request.getRecordsCount(); i++) {
            NewRecord record = request.getRecords(i);
            if (record.hasTimestampMs()
                    && Long.toString(record.getTimestampMs()).equals(refused)) {
                return error.toBuilder()
                        .setMessage(error.getMessage() + "; the timestamp is that of " + label(request, i))
                        .putMetadata(RECORD, Integer.toString(i))
                        .build();
            }
        }
        return error;
    }

    private ByteBuffer encode(AppendRequest request, Partition partition) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, partition.maxBatchBytes());
        long now = plane.clock().currentTimeMillis();
        for (int i = 0; i < request.getRecordsCount(); i++) {
            NewRecord record = request.getRecords(i);
            long timestamp = record.hasTimestampMs() ? record.getTimestampMs() : now;
            if (!builder.tryAppend(timestamp, buffer(key(record)), buffer(value(record)), headers(record))) {
                int reached = builder.estimatedSizeBytes() + record.getSerializedSize();
                throw new BrokerException(Refusals.of(
                        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                        "partition " + partition.name() + ": the batch reaches at least "
                                + Sizes.of(reached, partition.maxBatchBytes()) + " with " + label(request, i)
                                + ", and the limit is " + Sizes.of(partition.maxBatchBytes(), reached),
                        "send fewer or smaller records per call, or raise max.message.bytes of the topic",
                        Map.of("limit", Integer.toString(partition.maxBatchBytes()), RECORD, Integer.toString(i))));
            }
        }
        return builder.build();
    }

    private static String label(AppendRequest request, int index) {
        ByteString key = key(request.getRecords(index));
        return RecordLabel.of(index, request.getRecordsCount(), key == null ? null : key.toByteArray());
    }

    private static @Nullable ByteString key(NewRecord record) {
        return switch (record.getKeyCase()) {
            case KEY_BYTES -> record.getKeyBytes();
            case KEY_TEXT -> record.getKeyTextBytes();
            case KEY_NOT_SET -> null;
        };
    }

    private static @Nullable ByteString value(NewRecord record) {
        return switch (record.getValueCase()) {
            case VALUE_BYTES -> record.getValueBytes();
            case VALUE_TEXT -> record.getValueTextBytes();
            case VALUE_NOT_SET -> null;
        };
    }

    private static List<RecordHeader> headers(NewRecord record) {
        List<RecordHeader> headers = new ArrayList<>(record.getHeadersCount());
        for (io.varve.proto.v1.RecordHeader header : record.getHeadersList()) {
            headers.add(RecordHeader.of(
                    header.getKey(), header.hasValue() ? header.getValue().toByteArray() : null));
        }
        return headers;
    }

    private static @Nullable ByteBuffer buffer(@Nullable ByteString bytes) {
        return bytes == null ? null : bytes.asReadOnlyByteBuffer();
    }
}
