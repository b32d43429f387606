// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.RepeatedTask;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.FeedFollower;
import io.varve.metadata.stream.FollowerPort;
import io.varve.metadata.stream.FollowerSettings;
import io.varve.metadata.stream.MetadataUpdate;
import io.varve.metadata.stream.StreamMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metadata source of a non-voter. It runs a {@link FeedFollower} on a loop. <i>Thread-safe.</i> */
public final class MetadataStream implements MetadataSource, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataStream.class);
    private static final Duration TICK = Duration.ofMillis(50);

    private final int nodeId;
    private final Dialler dialler;
    private final Consumer<String> onDiverged;
    private final FeedFollower follower; // confined to the loop
    private final Map<Long, Outbound> streams = new HashMap<>(); // confined to the loop
    private final List<MetadataListener> listeners = new CopyOnWriteArrayList<>(); // added to on the loop
    private volatile MetadataImage image = MetadataImage.EMPTY; // volatile: written by the loop, read by any thread
    private final Loop loop;

    /** Opens streams to voters. */
    @FunctionalInterface
    public interface Dialler {

        /**
         * @param onMessage receives the voter's messages, on any thread
         * @param onEnd runs on any thread when the stream fails or cannot be opened
         */
        Outbound dial(int voter, Consumer<StreamMessage.ToFollower> onMessage, Runnable onEnd);
    }

    /** A stream to a voter. <i>Confined to the loop.</i> */
    public interface Outbound {

        /** Sends the request without blocking, even if the stream is not connected yet. */
        void send(StreamMessage.Subscribe request);

        /** Cancels the stream. */
        void cancel();
    }

    private MetadataStream(
            Loop.Factory loops,
            int nodeId,
            List<Integer> voters,
            Dialler dialler,
            FollowerSettings settings,
            TaskWatch watch,
            Consumer<String> onDiverged) {
        this.nodeId = nodeId;
        this.dialler = dialler;
        this.onDiverged = onDiverged;
        this.follower = new FeedFollower(nodeId, voters, MetadataImage.EMPTY, settings, new Port());
        this.loop = loops.open("metadata-stream", () -> {}, failure -> watch.broke("metadata-stream", failure));
    }

    /** @param onDiverged is called when this node's metadata has diverged from the cluster's; the node must then stop */
    public static MetadataStream start(
            Loop.Factory loops,
            int nodeId,
            List<Integer> voters,
            Dialler dialler,
            FollowerSettings settings,
            TaskWatch watch,
            Consumer<String> onDiverged) {
        MetadataStream stream = new MetadataStream(loops, nodeId, voters, dialler, settings, watch, onDiverged);
        stream.loop.post(stream::tick);
        RepeatedTask.start(stream.loop, "fetching metadata from the voters", TICK, watch, stream::tick);
        return stream;
    }

    private void tick() {
        follower.tick(loop.nowNanos());
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    /** Adds a listener. It is not called before the first image arrives, so that it never acts on the empty one. */
    @Override
    public void listen(MetadataListener listener) {
        loop.post(() -> {
            if (image.index() > 0) {
                listener.onImageReset(image);
            }
            listeners.add(listener);
        });
    }

    /** Replaces the voters to follow, which are tried in this order. */
    public void voters(List<Integer> order) {
        loop.post(() -> follower.voters(order, loop.nowNanos()));
    }

    @Override
    public void wanted(long index) {
        loop.post(() -> follower.wanted(index, loop.nowNanos()));
    }

    @Override
    public void close() {
        loop.post(() -> {
            streams.values().forEach(Outbound::cancel);
            streams.clear();
        });
        loop.close();
    }

    private final class Port implements FollowerPort {

        @Override
        public void connect(int voter, long stream) {
            streams.put(
                    stream,
                    dialler.dial(
                            voter,
                            message -> loop.post(() -> follower.onMessage(message, loop.nowNanos())),
                            () -> loop.post(() -> {
                                streams.remove(stream);
                                follower.onClosed(stream, loop.nowNanos());
                            })));
        }

        @Override
        public void send(long stream, StreamMessage.Subscribe request) {
            Outbound to = streams.get(stream);
            if (to != null) {
                to.send(request);
            }
        }

        @Override
        public void close(long stream) {
            Outbound gone = streams.remove(stream);
            if (gone != null) {
                gone.cancel();
            }
        }

        @Override
        public void publish(MetadataUpdate update) {
            if (update.reset()) {
                image = update.image();
                listeners.forEach(listener -> listener.onImageReset(update.image()));
                return;
            }
            MetadataImage before = image;
            for (MetadataDelta delta : update.deltas()) {
                MetadataImage next = before.plus(delta);
                before = next;
                image = next;
                listeners.forEach(listener -> listener.onApplied(delta.index(), delta.term(), delta, next));
            }
        }

        @Override
        public void diverged(String detail) {
            LOG.error("node {}: its metadata has diverged from the cluster's: {}", nodeId, detail);
            onDiverged.accept(detail);
        }
    }
}
