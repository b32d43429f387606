// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.WatchMetadataRequest;
import io.varve.proto.v1.WatchMetadataResponse;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams the metadata of the topics in use from one node, so that the client learns of new leaders as soon as that node does. It switches
 * to another node when the stream fails, heartbeats stop, or the node keeps lagging behind others.
 * A client has a primary and a standby watch at different nodes, because a node with stale metadata looks like an idle one.
 * <i>Confined to the client's timer thread</i>, except for the thread-safe methods and the calls' listeners, which only post to it.
 */
final class MetadataWatch {
    private static final Logger log = LoggerFactory.getLogger(MetadataWatch.class);

    private static final int PRIMARY_HEARTBEAT_MS = 500;
    private static final int STANDBY_HEARTBEAT_MS = 2000;
    private static final int HEARTBEAT_GRACE_MS = 1100;

    /** A client that ends sooner opens no connection for a standby watch. */
    private static final long STANDBY_DELAY_NANOS = 250_000_000;

    private static final long OPENING_NANOS = 1_000_000_000;
    private static final long LAG_NANOS = 1_000_000_000;
    private static final long CHECK_NANOS = 250_000_000;
    private static final long GATHER_NANOS = 5_000_000;
    private static final int DEFERRALS_MAX = 40;
    private static final Backoff PAUSES = Backoff.upToMillis(1000);

    private final Cluster cluster;
    private final Routes routes;
    private final NodeChoice choice;
    private final Connections connections;
    private final Timer timer;
    private final boolean isStandby;
    private final int heartbeatMs;
    private @Nullable Watch current;
    /** Replaces the current stream when its first message arrives. */
    private @Nullable Watch next;

    private volatile boolean closed;
    private boolean opening;
    private volatile boolean checking; // volatile: for isActive
    private int failures;
    private int deferrals;
    private long behindSinceNanos;
    private boolean behind;
    private boolean hasLeftAlias;

    MetadataWatch(
            Cluster cluster,
            Routes routes,
            NodeChoice choice,
            Connections connections,
            Timer timer,
            boolean isStandby) {
        this.isStandby = isStandby;
        this.heartbeatMs = isStandby ? STANDBY_HEARTBEAT_MS : PRIMARY_HEARTBEAT_MS;
        this.cluster = cluster;
        this.routes = routes;
        this.choice = choice;
        this.connections = connections;
        this.timer = timer;
    }

    /** Opens a stream for the current set of topics. <i>Thread-safe.</i> */
    void topicsChanged() {
        post(this::openSoon);
    }

    /** Starts watching the nodes, even without a topic. <i>Thread-safe.</i> */
    void start() {
        post(() -> {
            if (!checking) {
                openSoon();
            }
        });
    }

    /** Returns whether the watch has opened its first stream. <i>Thread-safe.</i> */
    boolean isActive() {
        return checking;
    }

    private void openSoon() {
        openAfter(isStandby ? STANDBY_DELAY_NANOS : GATHER_NANOS);
    }

    private @Nullable NodeAddress address() {
        Watch watch = current != null ? current : next;
        return watch == null ? null : watch.address;
    }

    /** Avoids the other watch's node. Only the primary watch falls back to a bootstrap address, or to the only node. */
    private @Nullable NodeAddress choose() {
        NodeAddress taken = cluster.otherWatch(this).address();
        if (isStandby) {
            return choice.otherThan(taken);
        }
        List<NodeAddress> all = choice.inOrder();
        return all.get(all.size() > 1 && all.get(0).equals(taken) ? 1 : 0);
    }

    /** Stops opening streams. An open stream ends with its connection. <i>Thread-safe.</i> */
    void close() {
        closed = true;
    }

    private void openAfter(long nanos) {
        if (!opening) {
            opening = true;
            timer.after(nanos, () -> guarded(this::open));
        }
    }

    private void open() {
        opening = false;
        if (!routes.areKnown() && deferrals < DEFERRALS_MAX) {
            // Wait for the caller's metadata request, or all clients would watch the first bootstrap address.
            deferrals++;
            openAfter(GATHER_NANOS);
            return;
        }
        // Stay at the same node if only the set of topics has changed.
        NodeAddress address = current != null ? current.address : choose();
        if (address == null) {
            openAfter(OPENING_NANOS); // The cluster may grow.
            return;
        }
        if (next != null) {
            next.cancel();
        }
        Watch watch = new Watch(address);
        next = watch;
        if (!checking) {
            checking = true;
            timer.after(CHECK_NANOS, () -> guarded(this::check));
        }
        watch.open(); // If this throws, check() switches to another node.
    }

    private void received(Watch watch, WatchMetadataResponse message) {
        if (watch == next) {
            if (current != null) {
                current.cancel();
            }
            current = watch;
            next = null;
            failures = 0;
            behind = false;
            if (!isStandby) {
                choice.prefer(watch.address);
            }
        }
        if (watch != current) {
            return;
        }
        watch.lastMessageNanos = System.nanoTime();
        cluster.metadataReceived();
        if (message.hasMetadata()) {
            cluster.learn(message.getMetadata());
            cluster.failovers().learn(message.getMetadata(), watch.address);
        }
        watch.request();
        boolean isBehind = message.getMetadataIndex() < routes.index();
        if (isBehind && !behind) {
            behindSinceNanos = watch.lastMessageNanos;
        }
        behind = isBehind;
        if (behind && watch.lastMessageNanos - behindSinceNanos >= LAG_NANOS) {
            behind = false;
            log.debug(
                    "the node at {} is at metadata index {}, but other nodes are at {}",
                    watch.address,
                    message.getMetadataIndex(),
                    routes.index());
            switchNode(watch);
        }
    }

    private void ended(Watch watch, Status status) {
        if (watch != current && watch != next) {
            return;
        }
        log.debug("the metadata stream from {} ended: {}", watch.address, status);
        switchNode(watch);
    }

    /** Switches to another node: immediately while untried nodes remain, and then with backoff. */
    private void switchNode(Watch watch) {
        choice.failed(watch.address);
        watch.cancel();
        if (watch == current) {
            current = null;
        } else {
            next = null;
        }
        if (next != null) {
            return;
        }
        int others = choice.inOrder().size() - 1;
        failures++;
        if (failures <= others) {
            openAfter(0);
        } else {
            openAfter(
                    PAUSES.nanos(failures - others, ThreadLocalRandom.current().nextLong()));
        }
    }

    /** Detects missing heartbeats, because a frozen node does not close its streams. */
    private void check() {
        timer.after(CHECK_NANOS, () -> guarded(this::check)); // Rescheduled first, in case the rest throws.
        long now = System.nanoTime();
        Watch coming = next;
        if (coming != null && now - coming.lastMessageNanos >= OPENING_NANOS) {
            log.debug("received no metadata from {} within {} ms", coming.address, OPENING_NANOS / 1_000_000);
            switchNode(coming);
        }
        Watch open = current;
        if (open == null) {
            return;
        }
        long silentMs = (now - open.lastMessageNanos) / 1_000_000;
        if (silentMs >= heartbeatMs + HEARTBEAT_GRACE_MS) {
            log.debug("received no heartbeat from {} for {} ms", open.address, silentMs);
            switchNode(open);
        } else if (!hasLeftAlias && cluster.otherWatch(this).current != null && routes.nodeAt(open.address) < 0) {
            // A bootstrap address may lead to the other watch's node. Leave it only once: no other may be reachable.
            hasLeftAlias = true;
            switchNode(open);
        }
    }

    private void post(Runnable task) {
        timer.now().execute(() -> guarded(task));
    }

    private void guarded(Runnable task) {
        try {
            if (!closed) {
                task.run();
            }
        } catch (RuntimeException | Error e) {
            if (!closed) { // A failure is expected if the connections were closed during the task.
                log.error("the metadata watch failed", e);
            }
        }
    }

    /** One WatchMetadata stream. */
    private final class Watch extends ClientCall.Listener<WatchMetadataResponse> {
        private final NodeAddress address;
        private long lastMessageNanos = System.nanoTime();
        private @Nullable ClientCall<WatchMetadataRequest, WatchMetadataResponse> call;

        Watch(NodeAddress address) {
            this.address = address;
        }

        void open() {
            ClientCall<WatchMetadataRequest, WatchMetadataResponse> started =
                    connections.start(address, MetadataServiceGrpc.getWatchMetadataMethod(), CallOptions.DEFAULT, this);
            call = started;
            started.request(1);
            started.sendMessage(WatchMetadataRequest.newBuilder()
                    .addAllTopics(cluster.watchedTopics())
                    .setSignOfLifeMs(heartbeatMs)
                    .build());
            started.halfClose();
        }

        void request() {
            if (call != null) {
                call.request(1);
            }
        }

        void cancel() {
            if (call != null) {
                call.cancel("the client switched to another metadata stream", null);
            }
        }

        @Override
        public void onMessage(WatchMetadataResponse message) {
            post(() -> received(this, message));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            post(() -> ended(this, status));
        }
    }
}
