// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.BatchCursor;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.data.SingleRead;
import io.varve.broker.data.SkippedOffsets;
import io.varve.broker.data.VisibleBatches;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.dispatch.Page;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.v1.Error;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the dispatcher the partitions that this node leads. The listeners have already charged each publish to its client's quota and to the produce
 * budget, so an append does not wait for them again. <i>Thread-safe.</i>
 */
public final class PartitionLogs implements DataLogs {
    /** M11: the most reads whose batches are in memory and not parsed yet. */
    public static final int UNPARSED_READS_MAX = 8;

    /** A small node's dispatcher decompresses no batch to more than this, so a larger message stays uncompressed. */
    private static final int CONVERTED_BYTES_MAX = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(PartitionLogs.class);
    private static final int READ_BYTES = 256 << 10;
    private static final long APPEND_TIMEOUT_MILLIS = 30_000;

    /** M11: no read begins while this much is unparsed. Each reading thread can exceed it by one batch. */
    private static final int UNPARSED_BYTES_MAX = UNPARSED_READS_MAX * READ_BYTES;

    /** Parsing this many uncompressed bytes costs less than waking a parser thread. */
    private static final int INLINE_BYTES_MAX = 2048;

    private final PartitionLookup.Replicas replicas;
    private final Supplier<MetadataImage> image;
    private final PartitionWriter writer;
    private final SkippedOffsets skipped = new SkippedOffsets(LOG::warn);
    private final Executor codecs;
    private final Executor parsers;
    private final Set<Read> permitted = new LinkedHashSet<>(); // guarded by itself
    private final Set<Read> waiting = new LinkedHashSet<>(); // guarded by permitted

    /**
     * @param codecs compress the batches of topics that set a compression type
     * @param parsers must accept {@link #UNPARSED_READS_MAX} tasks
     */
    public PartitionLogs(
            PartitionLookup.Replicas replicas,
            Supplier<MetadataImage> image,
            PartitionWriter writer,
            Executor codecs,
            Executor parsers) {
        this.replicas = replicas;
        this.image = image;
        this.writer = writer;
        this.codecs = codecs;
        this.parsers = parsers;
    }

    private @Nullable Partition find(DataPartition partition) {
        return replicas.find(partition.topicId(), partition.partition());
    }

    @Override
    public @Nullable Positions positions(DataPartition id, int leaderEpoch) {
        Partition partition = find(id);
        if (partition == null || !partition.knowsEnd(leaderEpoch)) {
            return null;
        }
        Positions positions = new Positions(
                partition.logStartOffset(),
                partition.lastStableOffset(),
                partition.highWatermark(),
                partition.logEndOffset());
        // A replica that has just become a follower may have truncated its log.
        return partition.knowsEnd(leaderEpoch) ? positions : null;
    }

    @Override
    public void skipped(DataPartition id, long firstOffset, long lastOffset, String why) {
        String topic = image.get().topic(id.topicId()).map(TopicImage::name).orElseGet(id.topicId()::toString);
        skipped.add("MQTT subscribers of " + topic + "-" + id.partition(), firstOffset, lastOffset, why);
    }

    @Override
    public int maxBatchBytes(UUID topicId) {
        return writer.maxBatchBytes(image.get()
                .topic(topicId)
                .map(topic -> TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES))
                .orElse(Long.MAX_VALUE));
    }

    @Override
    public void append(DataPartition id, int leaderEpoch, ByteBuffer batch, Appending appending) {
        Partition partition = find(id);
        if (partition == null) {
            appending.onFailed("this node has no replica of the partition");
            return;
        }
        TopicImage topic = image.get().topic(id.topicId()).orElse(null);
        // The metadata refuses such routes, but a batch can outlive its route, and a promoted mirror can have one.
        if (topic != null && (SchemaTopic.isOwned(topic) || SchemaConfigs.validates(topic.configs()))) {
            appending.onRefused("topic " + topic.name() + " cannot receive MQTT messages, because it "
                    + (SchemaTopic.isOwned(topic) ? "belongs to the schema registry" : "validates schema ids"));
            return;
        }
        if (topic != null
                && TopicConfigCatalog.hasKeyConditions(topic.configs())) { // T32: a route chooses the partition.
            appending.onRefused(
                    "topic " + topic.name() + " cannot receive MQTT messages, because it has key.conditions");
            return;
        }
        PartitionWriter.Write write = new PartitionWriter.Write() {
            @Override
            protected void onAnswer(AppendResult result) {
                partition.whenPublished(() -> report(result, appending));
            }

            @Override
            protected void onNotSubmitted(Error error) {
                appending.onFailed(error.getMessage());
            }
        };
        try {
            writer.check(partition, batch, write);
        } catch (BrokerException refusal) {
            // The batch may have crossed the network, and the topic's limit may have fallen. The shard then builds
            // another.
            appending.onFailed(refusal.error().getMessage());
            return;
        }
        BatchCodec codec =
                topic == null || batch.remaining() > CONVERTED_BYTES_MAX ? null : PartitionWriter.codec(topic);
        long deadlineNanos = writer.deadlineNanos(APPEND_TIMEOUT_MILLIS);
        // M5: a lane has one append in flight, so each batch can be a source of its own, and waits for no other topic.
        writer.source(AppendOrigin.MQTT, codecs)
                .append(new Append(writer.chunkOf(batch), AckLevel.ALL, leaderEpoch, deadlineNanos, write), codec);
    }

    private static void report(AppendResult result, Appending appending) {
        switch (result) {
            case AppendResult.Appended appended -> appending.onAppended(appended.baseOffset());
            case AppendResult.Indeterminate unknown -> appending.onFailed(unknown.message());
            case AppendResult.Rejected rejected
            when rejected.reason() == RejectReason.INVALID_TIMESTAMP
                    || rejected.reason() == RejectReason.POLICY_VIOLATION -> appending.onRefused(rejected.message());
            case AppendResult.Rejected rejected -> appending.onFailed(rejected.message());
        }
    }

    @Override
    public Runnable read(
            DataPartition id,
            int leaderEpoch,
            long offset,
            boolean stable,
            Parser parser,
            Consumer<@Nullable Page> done) {
        Partition partition = find(id);
        if (partition == null) {
            done.accept(null);
            return () -> {};
        }
        // Subscribers get only stable records. The other reads search for duplicates of a publish (M8).
        Read read = new Read(id.topicId(), stable, parser, done);
        ReadIsolation isolation = stable ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED; // T16
        return read.start(partition, offset, leaderEpoch, isolation);
    }

    /** The visible batches of a read, on the heap, where they need no release even if the node stops before they are parsed. */
    private record Unparsed(ByteBuffer batches, long endOffset) {
        boolean isCheapToParse() {
            if (batches.limit() > INLINE_BYTES_MAX) {
                return false;
            }
            for (var cursor = new BatchCursor(Unpooled.wrappedBuffer(batches), List.of()); cursor.next(); ) {
                if (BatchHeader.codec(cursor.header(), 0) != BatchCodec.NONE) {
                    return false;
                }
            }
            return true;
        }
    }

    /** The caller holds the lock of {@link #permitted}. */
    private boolean hasRoom() {
        long bytes = 0;
        for (Read read : permitted) {
            bytes += read.unparsedBytes;
        }
        return bytes < UNPARSED_BYTES_MAX;
    }

    /** Holds one of the permits from its read until its batches are parsed. */
    private final class Read extends SingleRead<Optional<Unparsed>> {
        private final UUID topicId;
        private final boolean isForSubscribers;
        private final Parser parser;
        private final Consumer<@Nullable Page> done;
        private int unparsedBytes; // guarded by permitted

        Read(UUID topicId, boolean isForSubscribers, Parser parser, Consumer<@Nullable Page> done) {
            super(Runnable::run);
            this.topicId = topicId;
            this.isForSubscribers = isForSubscribers;
            this.parser = parser;
            this.done = done;
        }

        /** Returns the action that cancels the read. */
        Runnable start(Partition partition, long offset, int leaderEpoch, ReadIsolation isolation) {
            // This comes before the read, so that a quick answer is not parsed on the dispatcher's thread.
            var unused = result.exceptionally(_ -> Optional.empty())
                    .thenAccept(read -> read.ifPresentOrElse(this::schedule, () -> finish(null)));
            var read = readOnce(partition, offset, leaderEpoch, READ_BYTES, isolation);
            return () -> read.complete(Optional.empty());
        }

        @Override
        public int permit(int wantedBytes) {
            synchronized (permitted) {
                if (result.isDone()) {
                    return 0;
                }
                (permitted.size() < UNPARSED_READS_MAX || permitted.contains(this) ? permitted : waiting).add(this);
                return permitted.contains(this) && hasRoom() ? wantedBytes : 0;
            }
        }

        @Override
        public void onRead(int bytes) {
            synchronized (permitted) {
                unparsedBytes = bytes;
            }
        }

        @Override
        public void onStoreWait() {
            passPermit(); // O10. The block may have arrived meanwhile, so a read that waits for a permit keeps its
            // place.
        }

        @Override
        protected Optional<Unparsed> take(Delivery delivery) {
            if (isForSubscribers) {
                writer.topicBytes().consumed(topicId, delivery.sizeBytes());
            }
            ByteBuf visible = VisibleBatches.of(delivery).batches();
            try {
                return Optional.of(new Unparsed(ByteBuffer.wrap(ByteBufUtil.getBytes(visible)), delivery.nextOffset()));
            } finally {
                visible.release();
            }
        }

        @Override
        protected Optional<Unparsed> refused(RejectReason reason, String message) {
            return Optional.empty();
        }

        private void schedule(Unparsed read) {
            if (read.isCheapToParse()) {
                parse(read);
            } else {
                parsers.execute(() -> parse(read));
            }
        }

        private void parse(Unparsed read) {
            Page page = null;
            try {
                page = parser.parse(read.batches(), read.endOffset());
            } catch (RuntimeException e) {
                LOG.error(
                        "could not parse the records before offset {} for MQTT; the read is repeated",
                        read.endOffset(),
                        e);
            } finally {
                finish(page);
            }
        }

        private void finish(@Nullable Page page) {
            synchronized (permitted) {
                waiting.remove(this);
                passPermit();
            }
            done.accept(page);
        }

        private void passPermit() {
            synchronized (permitted) {
                boolean hadRoom = hasRoom();
                boolean wasPermitted = permitted.remove(this);
                if (!hadRoom && hasRoom()) {
                    List.copyOf(permitted).forEach(Read::resume);
                }
                if (wasPermitted && !waiting.isEmpty()) {
                    Read next = waiting.iterator().next();
                    waiting.remove(next);
                    permitted.add(next);
                    next.resume();
                }
            }
        }
    }
}
