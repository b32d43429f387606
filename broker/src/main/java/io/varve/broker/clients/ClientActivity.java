// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.clients;

import io.varve.proto.v1.ClientIdentity;
import io.varve.proto.v1.ClientListing;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The connections and the traffic of one client on this node. <i>Thread-safe.</i> */
public final class ClientActivity {
    /** Stands for the node itself, and counts nothing. */
    public static final ClientActivity NONE = new ClientActivity(null, ClientIdentity.getDefaultInstance());

    public static final int TOPICS_LISTED = 5;

    /** The name under which traffic is counted when the node has no room for another topic, or MQTT stores it in none. */
    private static final String OTHER_TOPICS = "";

    private static final long NO_PRODUCER = Long.MIN_VALUE;

    private final @Nullable ClientDirectory directory;
    private final ClientIdentity identity;
    private final Map<String, Traffic> topics = new ConcurrentHashMap<>(2);
    private final AtomicInteger connections = new AtomicInteger();
    private volatile int absentTicks; // volatile: a new connection resets it on its own thread

    /** The bytes of one topic. */
    public final class Traffic {
        private final AtomicLong produced = new AtomicLong();
        private final AtomicLong consumed = new AtomicLong();
        private volatile long lastProducerId = NO_PRODUCER; // volatile: a tick resets it

        // The bytes between the last two ticks, guarded by the directory.
        private long producedBefore;
        private long consumedBefore;

        public void produced(long bytes) {
            if (directory != null) {
                produced.addAndGet(bytes);
            }
        }

        public void consumed(long bytes) {
            if (directory != null) {
                consumed.addAndGet(bytes);
            }
        }
    }

    ClientActivity(@Nullable ClientDirectory directory, ClientIdentity identity) {
        this.directory = directory;
        this.identity = identity;
    }

    /** Returns the counters of a topic that the client may use, and lists the client under that topic. */
    public Traffic in(String topic) {
        Traffic known = topics.get(topic); // Unlike computeIfAbsent, this never locks.
        return known != null
                ? known
                : topics.computeIfAbsent(
                        directory != null && directory.admitTopic() ? topic : OTHER_TOPICS, _ -> new Traffic());
    }

    /** Counts a batch, and remembers who used its producer id, which may be -1. */
    public void wrote(String topic, long producerId, long bytes) {
        if (directory != null) {
            Traffic traffic = in(topic);
            traffic.produced(bytes);
            if (traffic.lastProducerId != producerId) {
                traffic.lastProducerId = producerId;
                directory.wrote(identity, topic, producerId);
            }
        }
    }

    ClientIdentity identity() {
        return identity;
    }

    ClientActivity attached() {
        connections.incrementAndGet();
        absentTicks = 0;
        return this;
    }

    void detached() {
        connections.decrementAndGet();
    }

    int absentTicks() {
        return connections.get() > 0 ? 0 : absentTicks;
    }

    /** Returns the number of topics that remain. */
    int tick(Predicate<String> topicExists) {
        topics.keySet().removeIf(topic -> !topic.equals(OTHER_TOPICS) && !topicExists.test(topic));
        boolean isActive = connections.get() > 0;
        for (Traffic traffic : topics.values()) {
            traffic.producedBefore = traffic.produced.getAndSet(0);
            traffic.consumedBefore = traffic.consumed.getAndSet(0);
            traffic.lastProducerId = NO_PRODUCER; // A producer that keeps writing is thus not evicted.
            isActive |= traffic.producedBefore + traffic.consumedBefore > 0;
        }
        absentTicks = isActive ? 0 : absentTicks() + 1;
        return topics.size();
    }

    /** @param topic empty for all; a client that has not used this one has no listing */
    Optional<ClientListing> listing(String topic, double seconds) {
        if (!topic.isEmpty() && !topics.containsKey(topic)) {
            return Optional.empty();
        }
        record Sum(String topic, long produced, long consumed) {}
        List<Sum> sums = topics.entrySet().stream()
                .filter(one -> topic.isEmpty() || one.getKey().equals(topic))
                .map(one -> new Sum(
                        one.getKey(),
                        one.getValue().producedBefore + one.getValue().produced.get(),
                        one.getValue().consumedBefore + one.getValue().consumed.get()))
                .sorted(Comparator.comparingLong((Sum sum) -> -sum.produced - sum.consumed)
                        .thenComparing(Sum::topic))
                .toList();
        return Optional.of(ClientListing.newBuilder()
                .setClient(identity)
                .setConnections(connections.get())
                .setProduceBytesPerSecond(
                        (long) Math.ceil(sums.stream().mapToLong(Sum::produced).sum() / seconds))
                .setConsumeBytesPerSecond(
                        (long) Math.ceil(sums.stream().mapToLong(Sum::consumed).sum() / seconds))
                .addAllTopics(sums.stream()
                        .map(Sum::topic)
                        .filter(name -> !name.equals(OTHER_TOPICS))
                        .limit(TOPICS_LISTED)
                        .toList())
                .build());
    }
}
