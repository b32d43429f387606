// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.WatchMetadataRequest;
import io.varve.proto.v1.WatchMetadataResponse;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends metadata changes to the clients that watch them. One thread sends everything, and changes within {@link #MERGE_WINDOW} become one
 * response. A slow client gets the newest state when it is ready, never a queue. While nothing changes, a client gets the heartbeats that
 * it asked for. <i>Thread-safe.</i>
 */
public final class MetadataWatchers implements AutoCloseable {

    private static final Duration MERGE_WINDOW = Duration.ofMillis(20);

    /** The first change after a quiet period is sent at once, because clients may be waiting for a new leader. */
    private static final Duration FIRST_WINDOW = Duration.ofMillis(1);

    private static final long HEARTBEAT_MIN_MILLIS = 100;

    /** The retry interval of a heartbeat while the client is not ready. */
    private static final long HEARTBEAT_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A cut-off node serves a new watch for this long, because the client may reach no other node. */
    private static final Duration CUT_OFF_WATCH = Duration.ofSeconds(2);

    private final Supplier<MetadataImage> image;
    private final BooleanSupplier isCutOff;
    private final MetadataQueries metadata;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean roundPlanned = new AtomicBoolean();
    // volatile: written by the sending thread, read by the thread that changes the image
    private volatile long lastRoundNanos = System.nanoTime() - MERGE_WINDOW.toNanos();
    private final SteadyTimer thread;

    /**
     * The listener's end of a watch. All methods are called on the {@code metadata-watch} thread, and must not block.
     */
    public interface Sink {

        /**
         * Returns whether the client can accept a response now. When this becomes true, the listener must call {@link
         * Watch#resume}.
         */
        boolean isReady();

        /** Sends one response. It is called only after {@link #isReady} has returned true. */
        void send(WatchMetadataResponse response);

        /** Ends the watch after {@link #send} has thrown, or because the node is cut off. */
        void fail(RuntimeException cause);
    }

    public MetadataWatchers(
            Supplier<MetadataImage> image, BooleanSupplier isCutOff, MetadataQueries metadata, TaskWatch tasks) {
        this.isCutOff = isCutOff;
        this.image = image;
        this.metadata = metadata;
        this.thread = new SteadyTimer("metadata-watch", tasks);
    }

    /** May be called on any thread, and never blocks. */
    public void imageChanged() {
        if (roundPlanned.compareAndSet(false, true)) {
            boolean quiet = System.nanoTime() - lastRoundNanos >= MERGE_WINDOW.toNanos();
            execute(quiet ? FIRST_WINDOW : MERGE_WINDOW, () -> {
                lastRoundNanos = System.nanoTime();
                roundPlanned.set(false);
                watches.forEach(watch -> watch.guarded(watch::sendChange));
            });
        }
    }

    /** Starts a watch. Every response is authorized with the ACLs of its time. */
    public Watch watch(Caller caller, WatchMetadataRequest request, Sink sink) {
        Watch watch = new Watch(caller, request, sink);
        watches.add(watch);
        watch.resume();
        if (isCutOff.getAsBoolean()) {
            execute(CUT_OFF_WATCH, watch::endIfCutOff);
        }
        if (request.getSignOfLifeMs() > 0) {
            watch.scheduleHeartbeat(watch.heartbeatNanos);
        }
        return watch;
    }

    /** Ends the watches if the node is cut off, so that their clients follow another node's metadata (P69). It never blocks. */
    public void sendClientsAway() {
        execute(Duration.ZERO, () -> watches.forEach(Watch::endIfCutOff));
    }

    /** Ends every watch. The clients continue on another node. */
    @Override
    public void close() {
        thread.shutdownNow();
        watches.clear();
    }

    private void execute(Duration delay, Runnable task) {
        try {
            var unused = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The node is stopping, and closes the connection next.
        }
    }

    /** One client's watch. Its public methods are thread-safe, and its state is confined to the sending thread. */
    public final class Watch {

        private final Caller caller;
        private final WatchMetadataRequest request;
        private final Sink sink;
        private final long heartbeatNanos;
        private @Nullable ClusterMetadata lastSent;
        private long lastSentNanos;

        private Watch(Caller caller, WatchMetadataRequest request, Sink sink) {
            this.caller = caller;
            this.request = request;
            this.sink = sink;
            this.heartbeatNanos =
                    TimeUnit.MILLISECONDS.toNanos(Math.max(HEARTBEAT_MIN_MILLIS, request.getSignOfLifeMs()));
        }

        /** Sends the newest state, unless the client has it. */
        public void resume() {
            execute(Duration.ZERO, () -> guarded(this::sendChange));
        }

        public void cancel() {
            watches.remove(this);
        }

        private void endIfCutOff() {
            if (isCutOff.getAsBoolean() && watches.remove(this)) {
                sink.fail(new BrokerException(
                        ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                        "this node is cut off from the cluster, so its metadata may be stale",
                        "watch the metadata on another node"));
            }
        }

        /** A broken watch ends alone, and its client starts a new one. */
        private void guarded(Runnable send) {
            try {
                send.run();
            } catch (RuntimeException e) {
                cancel();
                execute(Duration.ZERO, () -> sink.fail(e));
            }
        }

        private void sendChange() {
            if (!watches.contains(this) || !sink.isReady()) {
                return;
            }
            ClusterMetadata now = metadata.describe(caller, request.getTopicsList(), request.getAllTopics());
            if (lastSent == null
                    || !lastSent.toBuilder()
                            .setMetadataIndex(now.getMetadataIndex())
                            .build()
                            .equals(now)) {
                lastSent = now;
                send(WatchMetadataResponse.newBuilder().setMetadata(now).setMetadataIndex(now.getMetadataIndex()));
            }
        }

        private void scheduleHeartbeat(long delayNanos) {
            execute(Duration.ofNanos(delayNanos), () -> {
                if (watches.contains(this)) {
                    if (lastSent != null && System.nanoTime() - lastSentNanos >= heartbeatNanos && sink.isReady()) {
                        guarded(() -> send(WatchMetadataResponse.newBuilder()
                                .setMetadataIndex(image.get().index())));
                    }
                    scheduleHeartbeat(
                            Math.max(HEARTBEAT_RETRY_NANOS, heartbeatNanos - (System.nanoTime() - lastSentNanos)));
                }
            });
        }

        private void send(WatchMetadataResponse.Builder response) {
            lastSentNanos = System.nanoTime();
            sink.send(response.build());
        }
    }
}
