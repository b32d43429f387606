// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.HostPort;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ReconnectingChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The channels to other nodes' peer ports, by node id. A channel is created on first use, and closed when the node's address changes, so callers
 * must get it again for each call or stream. <i>Thread-safe.</i>
 *
 * <p>A voter's address comes from the Raft log or {@code quorum.voters}, which are available even while the metadata is stale or absent. Any other
 * node's address comes from its registration.
 */
public final class PeerChannels implements AutoCloseable {

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long CLOSE_SECONDS = 2;

    private final ChannelFactory factory;
    private final ChannelFactory forCalls;
    private final Map<Integer, HostPort> configured;
    private final Map<Key, Cached> cache = new HashMap<>(); // guarded by this
    private Map<Integer, HostPort> voters; // guarded by this
    private Map<Integer, HostPort> registered = Map.of(); // guarded by this
    private boolean closed; // guarded by this

    /** The traffic on a channel. Each kind has its own connection, to avoid head-of-line blocking. */
    public enum Use {
        /** Calls, heartbeats and metadata: small messages. */
        CALLS,
        DATA,
        CATCH_UP,
        CONTROL,
        MQTT,
        /** The records that a node publishes and consumes for its clients. */
        PUB_SUB,
        /** The batches that close holes. */
        REPAIR,
        PROGRESS
    }

    private record Key(int nodeId, Use use) {}

    private static final class Cached {

        private final HostPort address;
        private final ManagedChannel channel;
        private long backoffResetNanos = System.nanoTime();

        Cached(HostPort address, ManagedChannel channel) {
            this.address = address;
            this.channel = channel;
        }
    }

    /** @param voters peer addresses by node id, as configured */
    public PeerChannels(ChannelFactory factory, Map<Integer, HostPort> voters) {
        this(factory, factory, voters);
    }

    /** @param forCalls creates the channels that carry heartbeats, which must not wait behind the data path */
    public PeerChannels(ChannelFactory factory, ChannelFactory forCalls, Map<Integer, HostPort> voters) {
        this.factory = factory;
        this.forCalls = forCalls;
        this.configured = Map.copyOf(voters);
        this.voters = configured;
    }

    /** Updates the addresses of the voters. */
    public void votersChanged(Map<Integer, HostPort> now) {
        List<Cached> moved;
        synchronized (this) {
            voters = Map.copyOf(now);
            moved = takeMoved();
        }
        moved.forEach(old -> old.channel.shutdownNow());
    }

    /** Updates the registered addresses. It must be called with every new image. */
    public void imageChanged(MetadataImage image) {
        List<Cached> moved;
        synchronized (this) {
            Map<Integer, HostPort> now = new HashMap<>();
            for (BrokerImage broker : image.brokers().values()) {
                broker.endpoint(PeerListener.ENDPOINT)
                        .ifPresent(e -> now.put(broker.id(), new HostPort(e.host(), e.port())));
            }
            if (now.equals(registered)) {
                return;
            }
            registered = now;
            moved = takeMoved();
        }
        moved.forEach(old -> old.channel.shutdownNow());
    }

    private List<Cached> takeMoved() {
        List<Cached> moved = new ArrayList<>();
        cache.entrySet().removeIf(entry -> {
            boolean gone =
                    !entry.getValue().address.equals(addressOf(entry.getKey().nodeId()));
            if (gone) {
                moved.add(entry.getValue());
            }
            return gone;
        });
        return moved;
    }

    /** Returns the address of the node's peer port, or empty if it is unknown. */
    public synchronized Optional<HostPort> address(int nodeId) {
        return Optional.ofNullable(addressOf(nodeId));
    }

    private @Nullable HostPort addressOf(int nodeId) {
        HostPort voter = voters.get(nodeId);
        HostPort found = voter == null ? registered.get(nodeId) : voter;
        return found == null ? configured.get(nodeId) : found;
    }

    /**
     * Returns a channel to the node, or empty if its address is unknown. A failed channel is made to reconnect without waiting for gRPC's
     * exponential backoff. Its callbacks run on an event loop.
     */
    public synchronized Optional<ManagedChannel> channel(int nodeId, Use use) {
        HostPort address = addressOf(nodeId);
        if (address == null || closed) {
            return Optional.empty();
        }
        ChannelFactory channels = use == Use.CALLS || use == Use.PROGRESS ? forCalls : factory;
        Cached found = cache.computeIfAbsent(
                new Key(nodeId, use),
                key -> new Cached(address, new ReconnectingChannel(channels.create(address.host(), address.port()))));
        resetBackoff(found);
        return Optional.of(found.channel);
    }

    /** Calls a node without blocking. The call fails with UNAVAILABLE if the node's address is unknown. */
    public <Q, R> CompletableFuture<R> call(
            int nodeId, Use use, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        return channel(nodeId, use)
                .map(channel ->
                        UnaryCall.send(channel, method, CallOptions.DEFAULT.withDeadlineAfter(timeout), request))
                .orElseGet(() -> CompletableFuture.failedFuture(Status.UNAVAILABLE.asException()));
    }

    private static void resetBackoff(Cached found) {
        long now = System.nanoTime();
        if (now - found.backoffResetNanos >= RETRY_NANOS
                && found.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            found.backoffResetNanos = now;
            found.channel.resetConnectBackoff();
        }
    }

    /** Ends every call on every channel. */
    @Override
    public void close() throws InterruptedException {
        List<Cached> all;
        synchronized (this) {
            closed = true;
            all = List.copyOf(cache.values());
            cache.clear();
        }
        all.forEach(one -> one.channel.shutdownNow());
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_SECONDS);
        for (Cached one : all) {
            one.channel.awaitTermination(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        }
    }
}
