// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.clients;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Comparators;
import io.netty.channel.Channel;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.varve.loop.LoopClock;
import io.varve.proto.internal.v1.ReadClientsRequest;
import io.varve.proto.internal.v1.ReadClientsResponse;
import io.varve.proto.internal.v1.ReadWritersRequest;
import io.varve.proto.internal.v1.ReadWritersResponse;
import io.varve.proto.v1.ClientIdentity;
import io.varve.proto.v1.ClientListing;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** The clients of one node, with their traffic and their producer ids. <i>Thread-safe</i>; no method blocks. */
public final class ClientDirectory {
    /** How often the node calls {@link #tick}. A rate covers the time since the tick before the last. */
    public static final Duration TICK = Duration.ofSeconds(5);

    public static final int WRITERS_LISTED = 100;

    /** The most traffic comes first. The other keys make all nodes choose the same among idle clients. */
    public static final Comparator<ClientListing> ORDER = Comparator.comparingLong(
                    (ClientListing one) -> -one.getProduceBytesPerSecond() - one.getConsumeBytesPerSecond())
            .thenComparing(one -> one.getClient().getPrincipal())
            .thenComparing(one -> one.getClient().getClientId())
            .thenComparing(one -> one.getClient().getHost());

    /** A client stays listed for a minute, so that one with short connections can be seen. */
    private static final int LINGER_TICKS = 12;

    /** A client with two topics and two producer ids takes about 1 KiB. */
    private static final int HEAP_BYTES_PER_CLIENT = 24 << 10;

    private static final AttributeKey<ClientConnection> CONNECTION =
            AttributeKey.valueOf(ClientDirectory.class, "connection");

    private record Writer(String topic, long producerId, ClientIdentity client) {}

    private final int clientsMax;
    private final LoopClock clock;
    private final Map<ClientIdentity, ClientActivity> clients = new ConcurrentHashMap<>();
    private final AtomicInteger topics = new AtomicInteger();
    private final Cache<Writer, Long> writers;
    private long olderNanos; // guarded by this, as is the next
    private long newerNanos;

    public ClientDirectory(LoopClock clock) {
        this(clock, Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CLIENT, 1000, 200_000));
    }

    ClientDirectory(LoopClock clock, int clientsMax) {
        this.clock = clock;
        this.clientsMax = clientsMax;
        this.writers = CacheBuilder.newBuilder().maximumSize(2L * clientsMax).build();
        this.newerNanos = clock.nanoTime();
        this.olderNanos = newerNanos;
    }

    /** Begins to track a connection, which the listener must close. */
    public ClientConnection open(String protocol) {
        return new ClientConnection(this, protocol);
    }

    /** Returns the tracking of a channel, which ends when that is closed. */
    public ClientConnection of(Channel channel, String protocol) {
        Attribute<ClientConnection> slot = channel.attr(CONNECTION);
        if (slot.get() == null && slot.setIfAbsent(open(protocol)) == null) {
            var unused = channel.closeFuture().addListener(_ -> slot.get().close());
        }
        return slot.get();
    }

    /** Counts a connection of this client. */
    ClientActivity attach(ClientIdentity client) {
        ClientIdentity listed = clients.size() < clientsMax || clients.containsKey(client)
                ? client
                : ClientIdentity.newBuilder().setProtocol(client.getProtocol()).build();
        return clients.compute(
                listed, (_, known) -> (known != null ? known : new ClientActivity(this, listed)).attached());
    }

    /** Returns whether a client may have counters for one more topic. */
    boolean admitTopic() {
        return topics.get() < 2 * clientsMax && topics.incrementAndGet() > 0;
    }

    void wrote(ClientIdentity client, String topic, long producerId) {
        writers.put(new Writer(topic, producerId, client), clock.currentTimeMillis());
    }

    /** Advances the rates, and forgets the clients that have left and the topics that no longer exist. */
    public synchronized void tick(Predicate<String> topicExists) {
        olderNanos = newerNanos;
        newerNanos = clock.nanoTime();
        int kept = 0;
        for (ClientActivity client : clients.values()) {
            kept += client.tick(topicExists);
            if (client.absentTicks() > LINGER_TICKS) {
                clients.computeIfPresent(
                        client.identity(), (_, same) -> same.absentTicks() > LINGER_TICKS ? null : same);
            }
        }
        topics.set(kept);
    }

    /** Takes time in proportion to the number of clients, so it belongs on a call thread. */
    public synchronized ReadClientsResponse read(ReadClientsRequest request) {
        double seconds = Math.max(1, (clock.nanoTime() - olderNanos) / 1e9);
        List<ClientListing> all = clients.values().stream()
                .flatMap(client -> client.listing(request.getTopic(), seconds).stream())
                .toList();
        return ReadClientsResponse.newBuilder()
                .addAllClients(all.stream().collect(Comparators.least(request.getLimit(), ORDER)))
                .setTruncated(all.size() > request.getLimit())
                .setConnections(
                        all.stream().mapToInt(ClientListing::getConnections).sum())
                .build();
    }

    /** It belongs on a call thread too. */
    public ReadWritersResponse read(ReadWritersRequest request) {
        var response = ReadWritersResponse.newBuilder();
        writers.asMap().entrySet().stream()
                .filter(one -> one.getKey().producerId == request.getProducerId()
                        && one.getKey().topic.equals(request.getTopic()))
                .sorted(Map.Entry.<Writer, Long>comparingByValue().reversed())
                .limit(WRITERS_LISTED)
                .forEach(one -> response.addWritersBuilder()
                        .setClient(one.getKey().client)
                        .setLastWriteMs(one.getValue()));
        return response.build();
    }
}
