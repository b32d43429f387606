// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.RepeatedTask;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.FeedPort;
import io.varve.metadata.stream.FeedSettings;
import io.varve.metadata.stream.MetadataFeed;
import io.varve.metadata.stream.StreamMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** Runs a voter's {@link MetadataFeed} on a loop, and holds the streams of the non-voters that follow it. <i>Thread-safe.</i> */
public final class FeedLoop implements AutoCloseable {

    private static final Duration TICK = Duration.ofMillis(100);

    private final MetadataQuorum quorum;
    private final MetadataFeed feed; // confined to the loop
    private final Map<Long, Inbound> streams = new HashMap<>(); // confined to the loop
    private final AtomicLong numbers = new AtomicLong();
    private final Loop loop;

    /** A metadata stream that a non-voter has opened to this voter. <i>Confined to the loop.</i> */
    public interface Inbound {

        /**
         * Sends the message, or drops it if the stream is closed. Returns whether the stream accepts more; after false, the
         * stream calls {@link #ready} when it does.
         */
        boolean send(StreamMessage.ToFollower message);

        /** Closes the stream. */
        void end();
    }

    private FeedLoop(Loop.Factory loops, MetadataQuorum quorum, FeedSettings settings, TaskWatch watch) {
        this.quorum = quorum;
        this.feed = new MetadataFeed(settings, new Port());
        this.loop = loops.open("metadata-feed", () -> {}, failure -> watch.broke("metadata-feed", failure));
    }

    public static FeedLoop start(Loop.Factory loops, MetadataQuorum quorum, FeedSettings settings, TaskWatch watch) {
        FeedLoop started = new FeedLoop(loops, quorum, settings, watch);
        quorum.listen(started.new Applied());
        RepeatedTask.start(started.loop, "serving metadata to non-voters", TICK, watch, started::tick);
        return started;
    }

    private void tick() {
        feed.onTouch(quorum.leader().nodeId() != 0, loop.nowNanos());
        feed.tick(loop.nowNanos());
    }

    /** Registers a stream, and returns the id that identifies it in later calls. */
    public long opened(Inbound stream) {
        long number = numbers.incrementAndGet();
        loop.post(() -> streams.put(number, stream));
        return number;
    }

    public void subscribe(long stream, StreamMessage.Subscribe request) {
        loop.post(() -> {
            if (streams.containsKey(stream)) {
                feed.onSubscribe(stream, request, loop.nowNanos());
            }
        });
    }

    /** Signals that the stream accepts more messages. */
    public void ready(long stream) {
        loop.post(() -> feed.onReady(stream, loop.nowNanos()));
    }

    /** Signals that the stream has failed, or that the other node has closed it. */
    public void closed(long stream) {
        loop.post(() -> {
            feed.onClosed(stream);
            end(stream);
        });
    }

    private void end(long stream) {
        Inbound gone = streams.remove(stream);
        if (gone != null) {
            gone.end();
        }
    }

    /** Closes the feed and its streams when this node stops being a voter, so that its followers switch to another voter. */
    public void retire() {
        loop.post(() -> List.copyOf(streams.keySet()).forEach(this::end));
        close();
    }

    /** Stops the loop. The streams stay open until the listener closes. */
    @Override
    public void close() {
        loop.close();
    }

    private final class Port implements FeedPort {

        @Override
        public boolean send(long stream, StreamMessage.ToFollower message) {
            Inbound to = streams.get(stream);
            return to == null || to.send(message);
        }

        @Override
        public void close(long stream) {
            end(stream);
        }
    }

    private final class Applied implements MetadataListener {

        @Override
        public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
            loop.post(() -> feed.onApplied(delta, image, loop.nowNanos()));
        }

        @Override
        public void onImageReset(MetadataImage image) {
            loop.post(() -> feed.onImage(image, loop.nowNanos()));
        }
    }
}
