// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadTurns;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueuePartition;
import io.varve.record.BatchHeader;
import io.varve.record.Sizes;
import io.varve.replication.producer.InternalProducers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Plans and writes the dead letters of all queues on one node (Q11, Q12). The work runs on the call threads. Each
 * read and each append has a time limit, but the wait for a turn has none. Futures complete on any thread, and fail with
 * a {@link BrokerException}. <i>Thread-safe</i>; no method blocks.
 */
public final class DeadLetterWriter {
    static final int RECORDS_MAX = 500;

    /** A batch is larger only if its first record is. */
    private static final int BATCH_BYTES = 1 << 20;

    /** How many batches are read and built at the same time. Each core has one request at most, which waits its turn. */
    private static final int READERS_MAX = 4;

    /** No batch is sent while this many bytes are in flight, or fewer if the heap is full. */
    private static final long IN_FLIGHT_BYTES_MAX = 32 << 20;

    /** The limit for one read, for appending, and for a producer id. */
    static final Duration STEP_TIMEOUT = Duration.ofSeconds(10);

    /** A plan begins no further read this long after its first dead letter, so that slow reads give other cores a turn. */
    private static final Duration PLAN_TIME = Duration.ofSeconds(2);

    private final DataPlane plane;

    private final Supplier<MetadataImage> image;

    private final StateMemory memory;
    private final Duration planTime;
    private final Duration readTimeout;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final ReadTurns turns = new ReadTurns(READERS_MAX);

    public DeadLetterWriter(DataPlane plane, Supplier<MetadataImage> image, StateMemory memory) {
        this(plane, image, memory, PLAN_TIME, STEP_TIMEOUT);
    }

    DeadLetterWriter(
            DataPlane plane,
            Supplier<MetadataImage> image,
            StateMemory memory,
            Duration planTime,
            Duration readTimeout) {

        this.memory = memory;
        this.planTime = planTime;
        this.readTimeout = readTimeout;
        this.plane = plane;

        this.image = image;
    }

    /**
     * Returns whether a batch whose {@link #copy} failed with this error can never succeed, because its topic was
     * deleted or has lost the producer's earlier batches. After any other error the same batch must be repeated.
     */
    public static boolean isAbandoned(Error error) {
        return switch (error.getReason()) {
            case ERROR_REASON_UNKNOWN_TOPIC_ID,
                    ERROR_REASON_UNKNOWN_PRODUCER_ID,
                    ERROR_REASON_OUT_OF_ORDER_SEQUENCE_NUMBER,
                    ERROR_REASON_INVALID_PRODUCER_EPOCH -> true;
            default -> false;
        };
    }

    /**
     * Chooses a partition and a producer id for the longest prefix of the records that fits into one batch and
     * can be read in about {@link #PLAN_TIME}.
     *
     * @param records at least one, in offset order
     * @param previous the core's last batch, which was copied; null if there is none
     */
    public CompletableFuture<DeadLetterBatch> plan(
            QueuePartition source, String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
        List<DeadRecord> candidates = List.copyOf(records.subList(0, Math.min(records.size(), RECORDS_MAX)));
        return onCallThread(() -> {
            var target = DeadLetterTarget.named(
                    image.get(), source, topic, plane.writer().maxBatchBytes(Long.MAX_VALUE));
            DeadLetter.Source letters = letters(source, target);

            Prefix prefix = new Prefix(letters, target, planTime);
            return read(letters, candidates, prefix)
                    .thenCompose(done -> withProducer(prefix.batch, target, source, previous));
        });
    }

    /**
     * Appends one dead letter for each record, as the batch that {@link #plan} returned. A duplicate is a success.
     *
     * @param records one for each offset of the batch
     */
    public CompletableFuture<Void> copy(QueuePartition source, DeadLetterBatch batch, List<DeadRecord> records) {
        List<DeadRecord> all = List.copyOf(records);
        return onCallThread(() -> {
            if (!all.stream().map(DeadRecord::offset).toList().equals(batch.getOffsetsList())) {
                throw new IllegalArgumentException("the dead records do not have the offsets of their batch");
            }
            var target = DeadLetterTarget.ofBatch(
                    image.get(), source.queue(), batch, plane.writer().maxBatchBytes(Long.MAX_VALUE));
            DeadLetter.Source letters = letters(source, target);
            // There is exactly one for each record, because a repeated batch must have the same sequence numbers (P38).
            List<DeadLetter> copies = new ArrayList<>();
            return read(letters, all, (record, letter) -> copies.add(letter))
                    .thenCompose(done -> append(target, batch, copies));
        });
    }

    private <T> CompletableFuture<T> onCallThread(Supplier<CompletableFuture<T>> work) {
        return Futures.withBrokerErrors(CompletableFuture.completedFuture(work)
                .thenComposeAsync(Supplier::get, plane.resources().calls()));
    }

    private DeadLetter.Source letters(QueuePartition source, DeadLetterTarget target) {
        return new DeadLetter.Source(
                source, sourceTopic(source).name(), TopicConfigCatalog.isCompacted(target.topic()));
    }

    private TopicImage sourceTopic(QueuePartition source) {
        return image.get()
                .topic(source.topicId())
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "the topic of the dead records of queue " + source.queue() + " was deleted"));
    }

    private CompletableFuture<Void> read(
            DeadLetter.Source letters, List<DeadRecord> records, OriginalReader.Sink sink) {
        boolean copiesRecords =
                image.get().groupConfig(letters.partition().queue()).copiesDeadRecords();
        CompletableFuture<Void> turn = new CompletableFuture<>();
        if (turns.tryTake(() -> turn.complete(null))) {
            turn.complete(null);
        }
        var reader = new OriginalReader(plane, letters, records, sink, readTimeout);
        return turn.thenComposeAsync(
                        _ -> reader.start(copiesRecords), plane.resources().calls())
                .whenComplete((_, _) -> turns.giveBack())
                // Records are read by the topic's name, so a topic that was recreated meanwhile must not count.
                .thenRun(() -> sourceTopic(letters.partition()));
    }

    /** Q12: one producer id writes to one partition, and each batch continues the sequence of the one before. */
    private CompletableFuture<DeadLetterBatch> withProducer(
            DeadLetterBatch.Builder batch,
            DeadLetterTarget target,
            QueuePartition source,
            @Nullable DeadLetterBatch previous) {
        batch.setTopic(target.topic().name())
                .setTopicId(Uuids.toBytes(target.topic().id()));
        if (previous != null
                && InternalProducers.contains(previous.getProducerId()) // An id of an earlier release could be evicted.
                && previous.getTopicId().equals(batch.getTopicId())
                && target.hasLeader(previous.getPartition())
                && previous.getBaseSequence() < Integer.MAX_VALUE - 2 * RECORDS_MAX) {
            return CompletableFuture.completedFuture(batch.setPartition(previous.getPartition())
                    .setProducerId(previous.getProducerId())
                    .setBaseSequence(previous.getBaseSequence() + previous.getOffsetsCount())
                    .build());
        }
        batch.setPartition(target.choosePartition(source.partition()));
        return limited(plane.producerIds()
                .nextInternal()
                .thenApply(id -> batch.setProducerId(id).build()));
    }

    private CompletableFuture<Void> append(DeadLetterTarget target, DeadLetterBatch batch, List<DeadLetter> letters) {
        target.requireLeader(batch.getPartition());
        long size = letters.stream().mapToLong(DeadLetter::sizeBytes).sum();
        long before = inFlightBytes.getAndAdd(size);
        return limited(onCallThread(() -> {
                    requireRoom(before);

                    ByteBuffer bytes =
                            DeadLetter.batchOf(letters, plane.clock().currentTimeMillis(), target.maxBatchBytes());
                    BatchHeader.setProducer(bytes, 0, batch.getProducerId(), (short) 0, batch.getBaseSequence());
                    return DeadLetterAppends.send(plane, target.topic().id(), batch.getPartition(), bytes);
                }))
                .whenComplete((response, failure) -> inFlightBytes.addAndGet(-size))
                .thenApply(response -> null);
    }

    private void requireRoom(long othersBytes) {
        long limitBytes = memory.workBytes(IN_FLIGHT_BYTES_MAX);
        if (othersBytes >= limitBytes) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "the node has " + Sizes.of(othersBytes, limitBytes)
                            + " of dead letters in flight, and the limit is " + Sizes.of(limitBytes, othersBytes),
                    "if this persists, check the dead-letter topics with: varve cluster health");
        }
    }

    private static <T> CompletableFuture<T> limited(CompletableFuture<T> step) {
        return step.orTimeout(STEP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Collects the offsets of the dead letters that fit into one batch. */
    private static final class Prefix implements OriginalReader.Sink {
        private final DeadLetterBatch.Builder batch = DeadLetterBatch.newBuilder();
        private final DeadLetter.Source letters;
        private final long roomBytes;
        private final Duration time;
        private long usedBytes;
        private long firstNanos;

        Prefix(DeadLetter.Source letters, DeadLetterTarget target, Duration time) {
            this.time = time;
            this.letters = letters;
            this.roomBytes = target.maxBatchBytes() - BatchHeader.SIZE_BYTES;
        }

        @Override
        public boolean take(DeadRecord record, DeadLetter letter) {
            // The original may be gone when the batch is written, so the headers alone must fit too.
            usedBytes += Math.max(letters.headersBytes(record), letter.sizeBytes());
            if (batch.getOffsetsCount() > 0 && usedBytes > Math.min(roomBytes, BATCH_BYTES)) {
                return false;
            }
            if (batch.getOffsetsCount() == 0) {
                firstNanos = System.nanoTime();
            }
            batch.addOffsets(record.offset());
            return true;
        }

        @Override
        public boolean isSatisfied() {
            return batch.getOffsetsCount() > 0 && System.nanoTime() - firstNanos >= time.toNanos();
        }
    }
}
