// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.history;

import com.google.common.primitives.Floats;
import io.varve.broker.data.TopicBytes;
import io.varve.broker.group.TopicLags;
import io.varve.proto.internal.v1.ReadSamplesRequest;
import io.varve.proto.internal.v1.ReadSamplesResponse;
import io.varve.proto.v1.NodeTraffic;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Records this node's traffic, its share of each topic's throughput, and the lag of the groups that it coordinates. All nodes sample at
 * multiples of the interval on the wall clock, so that their samples can be added. <i>Thread-safe.</i>
 */
public final class NodeHistory {
    /** How often the node calls {@link #tick}. */
    public static final Duration TICK = Duration.ofSeconds(1);

    static final int INTERVAL_MILLIS = 5_000;
    static final String NODE = "";

    /** By this long after its time, every node has normally taken a sample. */
    private static final int SETTLE_MILLIS = 1_500;

    /** A coordinator with more groups and committed offsets measures their lag less often, which bounds the cost. */
    private static final int LAG_ITEMS_PER_INTERVAL = 1_000;

    private final LongSupplier clockMillis;
    private final Supplier<NodeTraffic> traffic;
    private final Supplier<Map<UUID, TopicBytes.Counted>> topicBytes;
    private final Supplier<CompletableFuture<TopicLags>> lagSource;

    // Guarded by this.
    private final SampleTable node = new SampleTable(0);
    private final SampleTable topics = new SampleTable(0);
    private final SampleTable groups = new SampleTable(SampleTable.UNKNOWN);
    private NodeTraffic previous;
    private long sampledSlot;
    private TopicLags lags = TopicLags.NONE;
    private boolean isMeasuringLag;
    private int lagPause;

    /**
     * @param topicBytes returns the bytes since its previous call
     * @param lagSource must not block, and its future must complete
     */
    public NodeHistory(
            LongSupplier clockMillis,
            Supplier<NodeTraffic> traffic,
            Supplier<Map<UUID, TopicBytes.Counted>> topicBytes,
            Supplier<CompletableFuture<TopicLags>> lagSource) {
        this.clockMillis = clockMillis;
        this.traffic = traffic;
        this.topicBytes = topicBytes;
        this.lagSource = lagSource;
        this.previous = traffic.get();
        this.sampledSlot = clockMillis.getAsLong() / INTERVAL_MILLIS;
    }

    /** Takes a sample if one is due. */
    public synchronized void tick() {
        long slot = clockMillis.getAsLong() / INTERVAL_MILLIS;
        if (slot == sampledSlot) {
            return;
        }
        NodeTraffic now = traffic.get();
        long elapsedMillis = Math.max(1, now.getUptimeMs() - previous.getUptimeMs());
        double seconds = elapsedMillis / 1000.0;
        Map<String, Number> own = TrafficMetrics.between(previous, now, seconds);
        Map<UUID, TopicBytes.Counted> active = topicBytes.get();
        // The samples that a pause skipped get its average. A step of the wall clock skips none.
        long due = Math.max(1, Math.min(slot - sampledSlot, (elapsedMillis + INTERVAL_MILLIS - 1) / INTERVAL_MILLIS));
        for (long i = Math.min(due, SampleTable.SAMPLES); i > 0; i--) {
            node.advance();
            node.put(NODE, own);
            topics.advance();
            active.forEach((topic, bytes) -> topics.put(
                    topic.toString(),
                    Map.of(
                            TrafficMetrics.PRODUCED,
                            bytes.produced() / seconds,
                            TrafficMetrics.CONSUMED,
                            bytes.consumed() / seconds)));
            groups.advance();
            lags.byGroup().forEach(groups::put);
        }
        previous = now;
        sampledSlot = slot;
        if (!isMeasuringLag && --lagPause < 0) {
            CompletableFuture<TopicLags> measured = lagSource.get();
            isMeasuringLag = true;
            var unused = measured.exceptionally(failure -> TopicLags.NONE).thenAccept(this::onLags);
        }
    }

    private synchronized void onLags(TopicLags measured) {
        isMeasuringLag = false;
        lags = measured;
        lagPause = measured.items() / LAG_ITEMS_PER_INTERVAL;
        measured.byGroup().forEach(groups::put);
        if (measured.isTruncated()) {
            groups.noteDropped();
        }
    }

    long nowMillis() {
        return clockMillis.getAsLong();
    }

    /** Returns the time of the last sample for a request at this time. */
    static long endMillis(long nowMillis) {
        return (nowMillis - SETTLE_MILLIS) / INTERVAL_MILLIS * INTERVAL_MILLIS;
    }

    /** Returns samples on the caller's time axis, even if its clock differs from this node's. */
    public synchronized ReadSamplesResponse read(ReadSamplesRequest request) {
        long skew = Math.round((double) (nowMillis() - request.getNowMs()) / INTERVAL_MILLIS);
        long ahead = endMillis(request.getNowMs()) / INTERVAL_MILLIS + skew - sampledSlot;
        return switch (request.getKind()) {
            case RESOURCE_CLUSTER -> read(node, request, ahead);
            case RESOURCE_TOPIC -> read(topics, request, ahead, TrafficMetrics.PRODUCED, TrafficMetrics.CONSUMED);
            case RESOURCE_GROUP -> read(groups, request, ahead);
            default -> ReadSamplesResponse.getDefaultInstance();
        };
    }

    private static ReadSamplesResponse read(
            SampleTable table, ReadSamplesRequest request, long ahead, String... expected) {
        var response = ReadSamplesResponse.newBuilder().setFull(table.hasDropped());
        for (String subject : request.getSubjectsList()) {
            table.read(subject, ahead, expected)
                    .forEach((metric, values) -> response.addSeriesBuilder()
                            .setSubject(subject)
                            .setMetric(metric)
                            .addAllValues(Floats.asList(values)));
        }
        return response.build();
    }
}
