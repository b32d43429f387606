// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.kafka.port.AppendOptions;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.Outcome;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.Murmur2;
import io.varve.record.RecordHeader;
import io.varve.record.RecordLabel;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes one batch of the records of an {@code Append} call and appends it. A refusal is a {@link StatusRuntimeException}. *Thread-safe.* */
final class UnaryAppend {
    /** In an error's metadata: the place in the request of the record that it is about, from 0. */
    private static final String RECORD = "recordIndex";

    private final PartitionLookup lookup;
    private final BatchIntake intake;
    private final AppendGate gate;
    private final ByteBudget budget;
    private final ByteBufAllocator allocator;
    private final DataLimits limits;
    private final DataTimes times;
    private final AtomicInteger roundRobin = new AtomicInteger();

    UnaryAppend(DataPlane plane) {
        this.lookup = plane.lookup();
        this.intake = new BatchIntake(plane);
        this.gate = plane.gate();
        this.budget = plane.budget();
        this.allocator = plane.allocator();
        this.limits = plane.limits();
        this.times = plane.times();
    }

    /**
     * Completes on the partition's loop.
     *
     * @param unreported is told of a refusal that comes after the response, as it does with acks NONE
     */
    CompletableFuture<AppendResponse> append(AppendRequest request, Consumer<Error> unreported) {
        AckLevel acks = acks(request);
        PartitionLookup.Topic topic = lookup.topic(request.getTopic());
        if (topic == null) {
            throw ErrorReasons.toStatus(lookup.whyNoTopic(request.getTopic()));
        }
        if (request.getRecordsCount() == 0) {
            throw refused(ErrorReason.ERROR_REASON_INVALID_REQUEST, "topic " + topic.name() + ": no records to append");
        }
        refuseWithoutKey(request, topic);
        int number = partitionOf(request, topic);
        Partition partition = lookup.find(topic.id(), number);
        if (partition == null) {
            throw ErrorReasons.toStatus(lookup.whyMissing(topic.id(), number));
        }
        if (!budget.hasRoom()) {
            throw refused(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "the node has " + budget.takenBytes() + " bytes of unacknowledged batches");
        }
        return append(partition, request, acks, unreported);
    }

    /** A compacted topic would keep such a record for ever. */
    void refuseWithoutKey(AppendRequest request, PartitionLookup.Topic topic) {
        for (int i = 0; topic.compacted() && i < request.getRecordsCount(); i++) {
            if (key(request.getRecords(i)) == null) {
                throw ErrorReasons.toStatus(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_INVALID_RECORD,
                        "topic " + topic.name() + " is compacted, which keeps the last record of each key: "
                                + label(request, i),
                        "give every record a key, or set cleanup.policy=delete",
                        Outcome.OUTCOME_NOT_APPLIED,
                        Map.of("topic", topic.name(), RECORD, Integer.toString(i))));
            }
        }
    }

    private CompletableFuture<AppendResponse> append(
            Partition partition, AppendRequest request, AckLevel acks, Consumer<Error> unreported) {
        ByteBuffer batch = batch(request, partition);
        int number = partition.id().partition();
        int size = batch.remaining();
        ByteBuf bytes = allocator.directBuffer(size, size).writeBytes(batch);
        Error refusal = intake.admit(partition, bytes, AppendOptions.DEFAULT);
        if (refusal != null) {
            bytes.release();
            throw ErrorReasons.toStatus(refusal);
        }
        // Only a refused timestamp needs the records again; else they do not wait on the heap for their
        // acknowledgement.
        boolean timed = request.getRecordsList().stream().anyMatch(NewRecord::hasTimestampMs);
        AppendRequest kept = timed ? request : AppendRequest.getDefaultInstance();
        budget.take(size);
        long began = System.nanoTime();
        CompletableFuture<AppendResponse> response = new CompletableFuture<>();
        partition.append(new Append(Chunk.of(bytes), acks, Append.ANY_EPOCH, deadlineNanos(), result -> {
            budget.give(size);
            if (result instanceof AppendResult.Appended) {
                times.appended(System.nanoTime() - began);
            }
            if (acks != AckLevel.NONE) {
                complete(response, partition.id(), kept, result);
            } else if (result instanceof AppendResult.Rejected rejected) {
                unreported.accept(StatusMapper.of(rejected));
            }
        }));
        if (acks == AckLevel.NONE) {
            response.complete(AppendResponse.newBuilder()
                    .setPartition(number)
                    .setBaseOffset(-1)
                    .setThrottleMs(gate.throttleMillis())
                    .build());
        }
        return response;
    }

    private void complete(
            CompletableFuture<AppendResponse> response, LogId id, AppendRequest request, AppendResult result) {
        if (result instanceof AppendResult.Appended appended) {
            response.complete(AppendResponse.newBuilder()
                    .setPartition(id.partition())
                    .setBaseOffset(appended.baseOffset())
                    .setThrottleMs(gate.throttleMillis())
                    .build());
        } else if (result instanceof AppendResult.Rejected rejected) {
            response.completeExceptionally(ErrorReasons.toStatus(StatusMapper.withLeader(
                    withRecord(StatusMapper.of(rejected), rejected, request), lookup, id.topicId(), id.partition())));
        } else if (result instanceof AppendResult.Indeterminate unknown) {
            response.completeExceptionally(ErrorReasons.toStatus(StatusMapper.of(unknown)));
        }
    }

    /** Names the record whose timestamp the partition did not take. */
    private static Error withRecord(Error error, AppendResult.Rejected rejected, AppendRequest request) {
        for (int i = 0; rejected.timestampMillis() >= 0 && i < request.getRecordsCount(); i++) {
            NewRecord fresh = request.getRecords(i);
            if (fresh.hasTimestampMs() && fresh.getTimestampMs() == rejected.timestampMillis()) {
                return error.toBuilder()
                        .setMessage(error.getMessage() + "; it is that of " + label(request, i))
                        .putMetadata(RECORD, Integer.toString(i))
                        .build();
            }
        }
        return error;
    }

    private static String label(AppendRequest request, int index) {
        ByteString key = key(request.getRecords(index));
        return RecordLabel.of(index, request.getRecordsCount(), key == null ? null : key.toByteArray());
    }

    private static AckLevel acks(AppendRequest request) {
        if (request.getAcks() == io.varve.proto.v1.Acks.ACKS_UNSPECIFIED) {
            return AckLevel.ALL;
        }
        AckLevel acks = BatchIntake.acks(request.getAcks());
        if (acks == null) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                    "topic " + request.getTopic() + ": acks " + request.getAcksValue()
                            + " is none of 1 (NONE), 2 (LEADER), 3 (ALL)");
        }
        return acks;
    }

    int partitionOf(AppendRequest request, PartitionLookup.Topic topic) {
        if (request.hasPartition()) {
            return request.getPartition();
        }
        ByteString key = key(request.getRecords(0));
        return key == null
                ? Math.floorMod(roundRobin.getAndIncrement(), topic.partitions())
                : Murmur2.partitionOf(key.toByteArray(), topic.partitions());
    }

    private ByteBuffer batch(AppendRequest request, Partition partition) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, partition.maxBatchBytes());
        long now = System.currentTimeMillis();
        for (int i = 0; i < request.getRecordsCount(); i++) {
            NewRecord fresh = request.getRecords(i);
            boolean fits = builder.tryAppend(
                    fresh.hasTimestampMs() ? fresh.getTimestampMs() : now,
                    buffer(key(fresh)),
                    buffer(value(fresh)),
                    headers(fresh));
            if (!fits) {
                throw tooLarge(partition, builder.estimatedSizeBytes() + fresh.getSerializedSize(), request, i);
            }
        }
        return builder.build();
    }

    private static StatusRuntimeException tooLarge(
            Partition partition, int sizeBytes, AppendRequest request, int index) {
        return ErrorReasons.toStatus(ErrorReasons.error(
                ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                "partition " + partition.name() + ": a batch of at least " + sizeBytes + " bytes with "
                        + label(request, index) + ", the limit is " + partition.maxBatchBytes(),
                "send fewer or smaller records per call, or raise max.message.bytes of the topic",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("limit", Integer.toString(partition.maxBatchBytes()), RECORD, Integer.toString(index))));
    }

    private static @Nullable ByteString key(NewRecord fresh) {
        return switch (fresh.getKeyCase()) {
            case KEY_BYTES -> fresh.getKeyBytes();
            case KEY_TEXT -> fresh.getKeyTextBytes();
            case KEY_NOT_SET -> null;
        };
    }

    private static @Nullable ByteString value(NewRecord fresh) {
        return switch (fresh.getValueCase()) {
            case VALUE_BYTES -> fresh.getValueBytes();
            case VALUE_TEXT -> fresh.getValueTextBytes();
            case VALUE_NOT_SET -> null;
        };
    }

    private static List<RecordHeader> headers(NewRecord fresh) {
        List<RecordHeader> headers = new ArrayList<>(fresh.getHeadersCount());
        for (io.varve.proto.v1.RecordHeader header : fresh.getHeadersList()) {
            headers.add(RecordHeader.of(
                    header.getKey(), header.hasValue() ? header.getValue().toByteArray() : null));
        }
        return headers;
    }

    private static @Nullable ByteBuffer buffer(@Nullable ByteString bytes) {
        return bytes == null ? null : bytes.asReadOnlyByteBuffer();
    }

    private long deadlineNanos() {
        Deadline deadline = Context.current().getDeadline();
        long left = deadline == null
                ? limits.defaultTimeout().toNanos()
                : Math.min(deadline.timeRemaining(TimeUnit.NANOSECONDS), DataLimits.TIMEOUT_MAX.toNanos());
        return System.nanoTime() + left;
    }

    private static StatusRuntimeException refused(ErrorReason reason, String message) {
        return ErrorReasons.toStatus(StatusMapper.refused(reason, message));
    }
}
