// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBufAllocator;
import io.varve.broker.data.SchemaIdCheck.Failure;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaIds;
import io.varve.loop.LoopClock;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCheck;
import io.varve.record.BatchCodec;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.BatchKeys;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.Recompression;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The one way into a partition. It applies the topic's policy to a batch (disk space, size limit, validity, schema ids, codec and byte counter),
 * whatever protocol brought it. Admitting a client is the job of {@link Appender} or of the MQTT listener, so this class never waits for a
 * budget. <i>Thread-safe</i>; no method blocks.
 */
public final class PartitionWriter {
    /** A larger compressed batch is checked on a codec thread, because the handoff then costs little beside the check. */
    private static final int INLINE_BATCH_BYTES = 128 << 10;

    /** How long one source may decompress on its event loop without a pause. One request can carry thousands of small batches. */
    private static final long INLINE_BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** One batch on its way to a partition. Exactly one of its two abstract methods runs, once, on any thread. Neither may block. */
    public abstract static class Write implements AppendCompletion {
        @Nullable
        Partition partition;

        /** The size of the batch, or of its conversion if that is larger. */
        int sizeBytes;

        RecordValidation validation = RecordValidation.NONE;

        /** At most one of these two is set: how to read the keys, or the name of a topic that refuses conditions. */
        @Nullable
        KeyCheck keyCheck;

        @Nullable
        String withoutConditions;

        /** The result of {@link #keyCheck}. */
        @Nullable
        BatchKeys keys;

        boolean verifiesMaxTimestamp;
        boolean mayExceedTopicLimit;

        private @Nullable PartitionWriter writer;
        private long startNanos;

        /** Receives the partition's answer. */
        protected abstract void onAnswer(AppendResult result);

        /** The batch failed its validation or conversion, and did not reach the partition. */
        protected abstract void onNotSubmitted(Error error);

        /** Reports that the conversion needs this many more bytes. It may refuse them with a {@link BrokerException}. */
        protected void onGrowth(int bytes) {}

        @Override
        public final void onResult(AppendResult result) {
            if (result instanceof AppendResult.Appended) {
                Objects.requireNonNull(writer).appended(this);
            }
            onAnswer(result);
        }
    }

    private final AppendGate disk;
    private final int maxBatchBytes;
    private final ByteBufAllocator allocator;
    private final LoopClock clock;
    private final LongConsumer onAppended;
    private volatile Map<LogId, Error> refusals = Map.of(); // volatile: set by the node's timer
    private final TopicBytes topicBytes = new TopicBytes();
    private volatile @Nullable SchemaIds schemaIds; // volatile: set by the thread that starts the node

    /**
     * @param maxBatchBytes the node's limit, which applies in addition to that of a topic
     * @param clock the clock of the partitions' loops
     * @param onAppended receives the latency of each client's batch in nanoseconds, on any thread
     */
    public PartitionWriter(
            AppendGate disk, int maxBatchBytes, ByteBufAllocator allocator, LoopClock clock, LongConsumer onAppended) {
        this.onAppended = onAppended;
        this.disk = disk;
        this.maxBatchBytes = maxBatchBytes;
        this.allocator = allocator;
        this.clock = clock;
    }

    /** Returns the node's clock (K1). */
    public LoopClock clock() {
        return clock;
    }

    private void appended(Write write) {
        topicBytes.produced(Objects.requireNonNull(write.partition).id().topicId(), write.sizeBytes);
        onAppended.accept(clock.nanoTime() - write.startNanos);
    }

    /** Sets the registry for the topics that validate schema ids. Until then, their batches are refused retriably. */
    public void validateWith(SchemaIds ids) {
        schemaIds = ids;
    }

    /** Replaces the partitions that refuse batches because a queue holds their records (Q32). */
    public void refuse(Map<LogId, Error> byPartition) {
        refusals = Map.copyOf(byPartition);
    }

    AppendGate disk() {
        return disk;
    }

    public TopicBytes topicBytes() {
        return topicBytes;
    }

    /** Returns the codec in which a topic stores its batches, or null if it keeps the producer's. */
    public static @Nullable BatchCodec codec(TopicImage topic) {
        String type = TopicConfigCatalog.value(topic, TopicConfigCatalog.COMPRESSION_TYPE);
        return type.equals("uncompressed")
                ? BatchCodec.NONE
                : BatchCodec.byName(type).orElse(null);
    }

    /** Returns the size of the largest batch that this node accepts for a topic with this limit of its own. */
    public int maxBatchBytes(long topicLimitBytes) {
        return (int) Math.min(topicLimitBytes, maxBatchBytes);
    }

    /** Q11: a dead letter is as large as any topic lets its original be, plus its headers and what a codec adds. */
    private int limitBytes(Partition partition, Write write) {
        return write.mayExceedTopicLimit
                ? Math.min(TopicConfigCatalog.MAX_MESSAGE_BYTES_LIMIT, maxBatchBytes + maxBatchBytes / 16)
                : maxBatchBytes(partition.maxBatchBytes());
    }

    /** Copies a batch from the heap into a chunk. */
    public Chunk chunkOf(ByteBuffer batch) {
        return Chunk.copyOf(batch, allocator);
    }

    /** Returns the deadline of an append that begins now. */
    public long deadlineNanos(long timeoutMillis) {
        return clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    }

    /**
     * Checks a batch, and binds its write to the partition.
     *
     * @throws BrokerException if the disk is full, or the batch is too large or invalid
     */
    public void check(Partition partition, ByteBuffer batch, Write write) {
        write.partition = partition;
        Error held = refusals.isEmpty() ? null : refusals.get(partition.id());
        if (held != null) {
            throw new BrokerException(held);
        }
        String diskFull = disk.refusal();
        if (diskFull != null) {
            throw new BrokerException(PartitionErrors.refused(RejectReason.DISK_FULL, diskFull));
        }
        BatchCheck check =
                BatchCheck.checkProduced(batch, batch.position(), batch.remaining(), limitBytes(partition, write));
        if (!check.isValid()) {
            throw new BrokerException(PartitionErrors.of(check.kind(), check.detail(), partition.name()));
        }
    }

    /**
     * Appends a coordinator's batches together. No policy applies to them, because they are not a topic's traffic. On a full disk, the
     * leader accepts them for as long as the internal topics' part of the reserve lasts (H14).
     */
    static void appendState(Partition partition, List<Append> appends) {
        if (appends.size() == 1) {
            partition.append(appends.get(0));
        } else {
            partition.appendAll(appends);
        }
    }

    /**
     * Appends the batches of a {@link BatchCopy} to a mirror, all or none; see {@link CopyAppend}. The topic's codec, size limit and timestamp policy do
     * not apply, because the source has accepted these records (X5). The bytes are copied before this method returns.
     *
     * @param completion is called once, possibly before this method returns
     */
    public void appendCopy(
            Partition partition,
            List<ByteBuffer> batches,
            int leaderEpoch,
            long timeoutMillis,
            AppendCompletion completion) {
        String diskFull = disk.refusal();
        if (diskFull != null) {
            completion.onResult(new AppendResult.Rejected(RejectReason.DISK_FULL, diskFull));
            return;
        }
        List<Chunk> chunks = new ArrayList<>(batches.size());
        try {
            batches.forEach(batch -> chunks.add(chunkOf(batch)));
        } catch (OutOfMemoryError e) {
            chunks.forEach(Chunk::release);
            completion.onResult(new AppendResult.Rejected(
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    "partition " + partition.name() + ": no memory is free for the copied batches (" + e.getMessage()
                            + ")"));
            return;
        }
        int sizeBytes = chunks.stream().mapToInt(Chunk::sizeBytes).sum();
        partition.appendCopy(new CopyAppend(chunks, leaderEpoch, deadlineNanos(timeoutMillis), result -> {
            if (result instanceof AppendResult.Appended) {
                topicBytes.produced(partition.id().topicId(), sizeBytes);
            }
            completion.onResult(result);
        }));
    }

    /** @param codecs runs the conversions; an origin that has a thread for them uses it only after a wait for the schema registry */
    public Source source(AppendOrigin origin, Executor codecs) {
        return new Source(origin, origin.convertsOnItsOwnThread() ? Runnable::run : codecs, codecs);
    }

    /** Batches of one source reach their partitions in the order of the calls. <i>Confined to one thread.</i> */
    public final class Source {
        private final AppendOrigin origin;
        private final Executor codecs;
        private final AtomicInteger queuedForCodecs = new AtomicInteger();
        private final Executor afterBarrier;
        private CompletableFuture<?> lastQueued = CompletableFuture.completedFuture(null);

        /** Advances by twice the time of each inline decompression, so it gains on the clock while they take over half the thread. */
        private long inlineUntilNanos = clock.nanoTime();

        // Only the batch at the head of the queue uses these two.
        private @Nullable CompletableFuture<Void> barrier;
        private long barrierNanos;

        private Source(AppendOrigin origin, Executor codecs, Executor afterBarrier) {
            this.afterBarrier = afterBarrier;
            this.origin = origin;
            this.codecs = codecs;
        }

        /**
         * Appends a batch, and takes over its chunk.
         *
         * @param append its completion must be a {@link Write} that has passed {@link #check}
         * @param codec the result of {@link #codec}
         */
        public void append(Append append, @Nullable BatchCodec codec) {
            append(append, codec, null);
        }

        /** @param topicCheck null unless the topic validates schema ids */
        void append(Append append, @Nullable BatchCodec codec, @Nullable SchemaIdCheck topicCheck) {
            SchemaIdCheck check = origin.validatesSchemaIds() ? topicCheck : null;
            Write write = (Write) append.completion();
            Partition partition = Objects.requireNonNull(write.partition);
            write.writer = PartitionWriter.this;
            write.startNanos = clock.nanoTime();
            write.sizeBytes = append.chunk().sizeBytes();
            ByteBuffer batch = append.chunk().nioBuffer();
            boolean matches = codec == null || codec == BatchHeader.codec(batch, 0);
            if (matches
                    && queuedForCodecs.get() == 0
                    && passesAtOnce(check, partition, batch, write)
                    && readsKeysAtOnce(append, batch, write)) {
                append.chunk().reloadHeader();
                partition.append(write.keys == null ? append : append.withKeys(write.keys));
            } else { // A batch that needs no conversion waits too, so that it does not overtake an earlier one.
                appendAfterCodecs(partition, append, matches ? null : codec, check, write);
            }
        }

        /** A batch that is refused here takes the way of the codec thread, which reports that. */
        private boolean readsKeysAtOnce(Append append, ByteBuffer batch, Write write) {
            try {
                readKeys(append, batch, write);
                return true;
            } catch (BrokerException refusal) {
                return false;
            }
        }

        private void readKeys(Append append, ByteBuffer batch, Write write) {
            if (write.keyCheck != null) {
                write.keys = write.keyCheck.read(Objects.requireNonNull(write.partition), batch, append.acks(), origin);
            }
        }

        void afterQueued(Runnable action) {
            var unused = lastQueued.whenComplete((done, failure) -> action.run());
        }

        /** An uncompressed or small batch is checked on the calling thread, which has just read it for its checksum. */
        private boolean passesAtOnce(
                @Nullable SchemaIdCheck check, Partition partition, ByteBuffer batch, Write write) {
            if (check == null && write.validation.isOff()) {
                return true;
            }
            if (BatchHeader.codec(batch, 0) == BatchCodec.NONE) {
                return write.validation.passesQuickly(
                                batch, clock.currentTimeMillis(), write.verifiesMaxTimestamp, write.withoutConditions)
                        && (check == null || scan(check, partition, batch) == null);
            }
            long aheadNanos = Math.max(0, inlineUntilNanos - write.startNanos);
            if (check != null
                    || write.keyCheck != null
                    || write.sizeBytes > INLINE_BATCH_BYTES
                    || aheadNanos > INLINE_BURST_NANOS) {
                return false;
            }
            boolean passes = write.validation.passesQuickly(
                    batch, clock.currentTimeMillis(), write.verifiesMaxTimestamp, write.withoutConditions);
            inlineUntilNanos = write.startNanos + aheadNanos + 2 * (clock.nanoTime() - write.startNanos);
            return passes;
        }

        private @Nullable Failure scan(SchemaIdCheck check, Partition partition, ByteBuffer batch) {
            SchemaIds ids = schemaIds;
            return ids == null
                    ? check.unavailable(
                            new BrokerException(ErrorReason.ERROR_REASON_NOT_ENOUGH_REPLICAS, "the node is starting"))
                    : check.scan(batch, maxBatchBytes(partition.maxBatchBytes()), ids);
        }

        private void appendAfterCodecs(
                Partition partition,
                Append append,
                @Nullable BatchCodec codec,
                @Nullable SchemaIdCheck check,
                Write write) {
            long timeoutNanos = append.deadlineNanos() - clock.nanoTime(); // It restarts after the conversion.
            queuedForCodecs.incrementAndGet();
            // The steps are linked before the first can run, so that none of them runs on this thread by chance.
            CompletableFuture<ByteBuffer> validated = new CompletableFuture<>();
            CompletableFuture<?> previous = lastQueued;
            lastQueued = validated.handle((batch, failure) -> {
                try {
                    if (failure != null) {
                        append.chunk().release();
                        throw new BrokerException(BrokerException.errorOf(failure));
                    }
                    Chunk chunk =
                            codec == null ? append.chunk() : convert(partition, append.chunk(), batch, codec, write);
                    chunk.reloadHeader();
                    partition.append(new Append(
                            chunk,
                            append.acks(),
                            append.leaderEpoch(),
                            clock.nanoTime() + timeoutNanos,
                            write,
                            append.resumesSequence(),
                            append.coordinatorCheck(),
                            append.expectedEndOffset(),
                            write.keys));
                } catch (RuntimeException | OutOfMemoryError e) {
                    write.onNotSubmitted(BrokerException.errorOf(e));
                } finally {
                    queuedForCodecs.decrementAndGet();
                }
                return true; // The queue must not retain the decompressed batch.
            });
            var unused = previous.whenCompleteAsync(
                    (done, ignored) -> validate(check, write, append, codec != null, true, validated), codecs);
        }

        /** An unknown id suspends the source's queue, but not the thread, for one barrier (R4). No decompressed records are kept meanwhile. */
        private void validate(
                @Nullable SchemaIdCheck check,
                Write write,
                Append append,
                boolean converts,
                boolean mayWait,
                CompletableFuture<ByteBuffer> result) {
            try {
                Partition partition = Objects.requireNonNull(write.partition);
                ByteBuffer batch = write.validation.check(
                        append.chunk().nioBuffer(),
                        clock.currentTimeMillis(),
                        write.verifiesMaxTimestamp,
                        write.withoutConditions,
                        converts || check != null || write.keyCheck != null,
                        limitBytes(partition, write),
                        partition.name());
                readKeys(append, batch, write);
                Failure failure = check == null ? null : scan(check, partition, batch);
                if (check == null || failure == null) {
                    result.complete(batch);
                    return;
                }
                if (!failure.isUnknownId() || !mayWait) {
                    throw new BrokerException(failure.error());
                }
                // A barrier serves every batch that arrived before it began, so a queue waits for a failing one only
                // once.
                if (barrier == null || write.startNanos - barrierNanos >= 0) {
                    barrierNanos = clock.nanoTime();
                    barrier = Objects.requireNonNull(schemaIds).catchUp();
                }
                var unused = barrier.whenCompleteAsync(
                        (done, cause) -> {
                            if (cause == null) {
                                validate(check, write, append, converts, false, result);
                            } else {
                                Error error = check.unavailable(cause).error();
                                result.completeExceptionally(new BrokerException(error));
                            }
                        },
                        afterBarrier);
            } catch (RuntimeException | OutOfMemoryError e) {
                result.completeExceptionally(e);
            }
        }

        /** Takes over the original chunk. */
        private Chunk convert(
                Partition partition, Chunk original, ByteBuffer validated, BatchCodec codec, Write write) {
            try {
                ByteBuffer batch = Recompression.to(codec, validated, limitBytes(partition, write));
                if (batch.remaining() > write.sizeBytes) {
                    write.onGrowth(batch.remaining() - write.sizeBytes);
                    write.sizeBytes = batch.remaining();
                }
                return chunkOf(batch);
            } catch (InvalidBatchException e) {
                String problem =
                        "the batch cannot be stored with compression " + codec.lowerCaseName() + ": " + e.detail();
                return keepOrRefuse(
                        original, new BrokerException(PartitionErrors.of(e.kind(), problem, partition.name())));
            } catch (CodecMissingException e) {
                return keepOrRefuse(
                        original,
                        new BrokerException(
                                ErrorReason.ERROR_REASON_UNSUPPORTED_COMPRESSION_TYPE,
                                "partition " + partition.name() + ": " + e.getMessage()));
            } finally {
                original.release();
            }
        }

        private Chunk keepOrRefuse(Chunk original, BrokerException refusal) {
            if (!origin.keepsUnconvertibleBatch()) {
                throw refusal;
            }
            return original.retain();
        }
    }
}
