// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.Caller;
import io.varve.loop.LoopClock;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the topics that have recently stored batches which were already older than their retention (D3). The node that serves the client
 * reports them, because a leader does not know the client of a forwarded batch. Links do not pass here. <i>Thread-safe.</i>
 */
public final class ExpiredArrivals {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiredArrivals.class);
    static final Duration REMEMBERED = Duration.ofMinutes(10);
    static final int TOPICS_MAX = 16;

    /** A younger batch is normal for a topic with a tiny retention. */
    private static final long AGE_MIN_MILLIS = 60_000;

    /** The latest such batch of a topic. */
    public record Arrival(String topic, String client, long timestampMillis, long ageMillis, long lastNanos) {
        /** Whether the timestamp, read as seconds, is a time within decades of its arrival. */
        public boolean looksLikeSeconds() {
            long arrivalMillis = timestampMillis + ageMillis;
            return timestampMillis > arrivalMillis / 2000 && timestampMillis < arrivalMillis / 500;
        }

        public String sentence() {
            return "topic %s deletes records that it has just acknowledged, because %s has sent them with the timestamp %d (%s), which is beyond retention.ms%s"
                    .formatted(
                            topic,
                            client,
                            timestampMillis,
                            Instant.ofEpochMilli(timestampMillis),
                            looksLikeSeconds() ? "; it looks like seconds instead of milliseconds" : "");
        }
    }

    private final LoopClock clock;
    private final Map<UUID, Arrival> topics = new LinkedHashMap<>(); // guarded by this

    ExpiredArrivals(LoopClock clock) {
        this.clock = clock;
    }

    /** Returns the age beyond which a batch of this topic is reported. */
    static long ageMaxMillis(TopicImage topic) {
        long retention = TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_MS);
        boolean expires = retention >= 0
                && TopicConfigCatalog.hasDeletePolicy(topic)
                && !TieringConfigs.isHeld(topic)
                && !TopicConfigCatalog.value(topic, TopicConfigCatalog.MESSAGE_TIMESTAMP_TYPE)
                        .equals("LogAppendTime");
        return expires ? Math.max(retention, AGE_MIN_MILLIS) : Long.MAX_VALUE;
    }

    /** Checks a stored batch by its newest timestamp. Unless it has expired, this neither locks nor allocates. */
    void stored(TopicAccess topic, Caller caller, long timestampMillis) {
        stored(topic.image(), topic.ageMaxMillis(), caller, timestampMillis);
    }

    /** Does the same for a batch that this node has sent to its leader. */
    public void stored(TopicImage topic, Caller caller, long timestampMillis) {
        stored(topic, ageMaxMillis(topic), caller, timestampMillis);
    }

    private void stored(TopicImage topic, long ageMaxMillis, Caller caller, long timestampMillis) {
        long ageMillis = clock.currentTimeMillis() - timestampMillis;
        boolean isOld = ageMillis > ageMaxMillis && timestampMillis > 0 && !caller.isCluster();
        if (isOld
                && clock.ages().of(timestampMillis) > ageMaxMillis) { // K7: retention leaves out a jump of the clocks.
            remember(topic, caller.describe(), timestampMillis, ageMillis);
        }
    }

    private synchronized void remember(TopicImage topic, String client, long timestampMillis, long ageMillis) {
        Arrival arrival = new Arrival(topic.name(), client, timestampMillis, ageMillis, forgetOld());
        if ((topics.size() < TOPICS_MAX || topics.containsKey(topic.id())) && topics.put(topic.id(), arrival) == null) {
            LOG.warn("{}", arrival.sentence());
        }
    }

    private long forgetOld() {
        long nowNanos = clock.nanoTime();
        topics.values().removeIf(arrival -> nowNanos - arrival.lastNanos >= REMEMBERED.toNanos());
        return nowNanos;
    }

    /** Returns the recent arrivals, except those whose topic was deleted or would keep such a batch by now. */
    public synchronized List<Arrival> recent(MetadataImage image) {
        forgetOld();
        topics.entrySet()
                .removeIf(entry -> image.topic(entry.getKey())
                        .filter(topic -> entry.getValue().ageMillis > ageMaxMillis(topic))
                        .isEmpty());
        return List.copyOf(topics.values());
    }
}
