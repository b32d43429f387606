// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceFailure;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Copies the records of one link into the partitions that one node leads (X5, X9, X11 to X14, X24, X25). It stores nothing: the local log end is the
 * only cursor, so a new leader continues where the log is. Its events are the public methods and the callbacks of its port.
 *
 * <p><i>Confined to the link's thread.</i>
 */
public final class FetchCore {
    /** The local reads in flight. Each holds one batch on the heap. */
    private static final int READS_MAX = 4;

    private static final int MIN_THROTTLED_FETCH_BYTES = 64 << 10;

    /** An estimate of a partition's state, the digests of its last batch, and its part of a fetch and of a progress report. */
    private static final long PARTITION_BYTES = 2_000;

    private record Read(PartitionCopy.Attempt attempt, Consumer<Optional<ByteBuffer>> done) {}

    final FetchSettings settings;
    final FetchPort port;
    final SourceLookups lookups = new SourceLookups(this);

    long copiedBytes;
    long skippedOffsets;
    long sourceErrors;

    private final String link;
    private final int nodeId;
    private final Map<UUID, TopicCopy> topics = new TreeMap<>();
    private final Map<Integer, List<Lane>> lanes = new TreeMap<>();
    private final Queue<Read> reads = new ArrayDeque<>();
    private int readsInFlight;
    private int laneTurn;
    private long tickedMillis;

    private long throttleBytesPerSecond;
    private double fetchAtMillis = Long.MIN_VALUE;

    private int pausedTopics;

    public FetchCore(String link, int nodeId, FetchSettings settings, FetchPort port) {
        this.link = link;
        this.nodeId = nodeId;
        this.settings = settings;
        this.port = port;
        this.tickedMillis = port.nowMillis();
    }

    /** Starts and stops partitions. Images may be skipped. */
    public void onImage(MetadataImage image) {
        Optional<MirrorLink> found = image.link(link);
        boolean isLinkPaused = found.map(MirrorLink::paused).orElse(true);
        long throttle =
                found.map(known -> known.spec().throttleBytesPerSecond()).orElse(0L);
        if (throttle != throttleBytesPerSecond) {
            throttleBytesPerSecond = throttle;
            fetchAtMillis = Long.MIN_VALUE;
        }
        Map<UUID, TopicCopy> gone = new TreeMap<>(topics);
        pausedTopics = 0;
        for (TopicImage mirror : image.mirrorTopics(link)) {
            gone.remove(mirror.id());
            pausedTopics += isLinkPaused || mirror.mode().pause().isPresent() ? 1 : 0;
            TopicCopy topic = topics.computeIfAbsent(mirror.id(), id -> new TopicCopy(this, mirror));
            topic.onImage(mirror, isLinkPaused);
            mirror.partitions().forEach(partition -> follow(topic, partition));
        }
        gone.values().forEach(topic -> topic.partitions.values().forEach(PartitionCopy::stop));
        topics.keySet().removeAll(gone.keySet());
    }

    private void follow(TopicCopy topic, PartitionImage partition) {
        PartitionCopy copy = topic.partitions.get(partition.partition());
        boolean leads = partition.leader() == nodeId;
        if (copy != null && !(leads && copy.leaderEpoch == partition.leaderEpoch())) {
            copy.stop();
            topic.partitions.remove(partition.partition());
        }
        if (leads) {
            topic.partitions.computeIfAbsent(
                    partition.partition(), number -> new PartitionCopy(this, topic, number, partition.leaderEpoch()));
        }
    }

    /** Begins what has waited for a time. It is called every {@code tickMillis}. */
    public void tick() {
        long now = port.nowMillis();
        for (TopicCopy topic : topics.values()) {
            topic.tick(now);
            for (PartitionCopy partition : topic.partitions.values()) {
                partition.progress.elapse(now - tickedMillis);
                partition.tick(now);
            }
        }
        tickedMillis = now;
        lookups.tick(now);
        lanes.values().removeIf(ofBroker -> ofBroker.stream().allMatch(Lane::isUnused));
        onRoom();
        fetchAll();
    }

    /** Reports that the produce share may admit appends again. */
    public void onRoom() {
        lanesInTurn().forEach(Lane::process);
    }

    /** Stops all partitions, and releases the waiting responses. Those that are still in flight are released when they arrive. */
    public void close() {
        partitions().forEach(PartitionCopy::stop);
        topics.clear();
        lanesInTurn().forEach(Lane::release);
    }

    public ReadMirrorProgressResponse progress() {
        var response = ReadMirrorProgressResponse.newBuilder();
        String diskRefusal = port.diskRefusal();
        for (PartitionCopy partition : partitions()) {
            MirrorPartitionProgress.Builder described = partition.describe();
            if (diskRefusal != null && !partition.topic.isStopped()) {
                described.setBlocker(diskRefusal);
            }
            response.addPartitions(described);
            SourceFailure failure = partition.sourceFailure();
            if (failure != null && response.getSourceError().isEmpty()) {
                response.setSourceErrorReason(failure.reason().name()).setSourceError(failure.message());
            }
        }
        return response.build();
    }

    public FetchTotals totals() {
        long lagOffsets = 0;
        long caughtUpMillis = port.wallMillis();
        for (PartitionCopy partition : partitions()) {
            lagOffsets += partition.progress.lagOffsets();
            if (!partition.topic.isStopped()) {
                long stored = partition.topic.mode().caughtUpMillis();
                caughtUpMillis = Math.min(caughtUpMillis, Math.max(stored, partition.completeAtMillis));
            }
        }
        return new FetchTotals(
                copiedBytes,
                skippedOffsets,
                sourceErrors,
                lagOffsets,
                port.wallMillis() - caughtUpMillis,
                pausedTopics);
    }

    /** Estimates the heap that the copy takes besides responses and appends (X25). */
    public long heapBytes() {
        return PARTITION_BYTES * partitions().size();
    }

    List<PartitionCopy> partitions() {
        List<PartitionCopy> all = new ArrayList<>();
        topics.values().forEach(topic -> all.addAll(topic.partitions.values()));
        return all;
    }

    void readLastBatch(PartitionCopy.Attempt attempt, Consumer<Optional<ByteBuffer>> done) {
        reads.add(new Read(attempt, done));
        startReads();
    }

    private void startReads() {
        while (readsInFlight < READS_MAX && !reads.isEmpty()) {
            Read read = reads.remove();
            if (read.attempt().isCurrent()) {
                readsInFlight++;
                port.lastBatch(
                        read.attempt().partition().log,
                        batch -> endRead(read, partition -> read.done().accept(batch)),
                        problem -> endRead(read, partition -> partition.restart(problem)));
            }
        }
    }

    private void endRead(Read read, Consumer<PartitionCopy> step) {
        readsInFlight--;
        read.attempt().run(step);
        startReads();
    }

    /** Returns the lane to a broker that has the fewest partitions. */
    Lane laneTo(int broker) {
        List<Lane> ofBroker = lanes.computeIfAbsent(
                broker,
                id -> IntStream.range(0, Source.LANES)
                        .mapToObj(index -> new Lane(this, id, index))
                        .toList());
        return Collections.min(ofBroker, Comparator.comparingInt(lane -> lane.members.size()));
    }

    void fetchAll() {
        lanesInTurn().forEach(Lane::fetch);
    }

    /** Each call begins with another lane, so that none is always the first to get the produce share. */
    private List<Lane> lanesInTurn() {
        List<Lane> all = new ArrayList<>();
        lanes.values().forEach(all::addAll);
        Collections.rotate(all, laneTurn++);
        return all;
    }

    /** X25 */
    boolean mayFetch() {
        return port.nowMillis() >= fetchAtMillis && port.diskRefusal() == null;
    }

    /** A throttled link asks for a quarter of a second's worth at a time, which keeps its bursts short. */
    int fetchBytes() {
        return throttleBytesPerSecond == 0
                ? settings.fetchBytes()
                : (int) Math.min(
                        settings.fetchBytes(), Math.max(MIN_THROTTLED_FETCH_BYTES, throttleBytesPerSecond / 4));
    }

    /** Delays the next fetches for bytes that are being appended (X25). A batch that X11 fetches again is free, or it could use up the whole rate. */
    void throttle(long bytes) {
        long now = port.nowMillis();
        if (throttleBytesPerSecond > 0) {
            // A delayed fetch waits for a tick and then for a round trip. That time is credited, or the rate would be
            // too low.
            double from = Math.max(fetchAtMillis, (double) now - settings.maxWaitMillis());
            fetchAtMillis = from + bytes * 1000.0 / throttleBytesPerSecond;
        }
        int diskDelayMillis = port.diskDelayMillis();
        if (diskDelayMillis > 0) {
            fetchAtMillis = Math.max(fetchAtMillis, (double) now + diskDelayMillis);
        }
    }
}
