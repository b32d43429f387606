// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.stream.StreamMessage.Current;
import io.varve.metadata.stream.StreamMessage.Deltas;
import io.varve.metadata.stream.StreamMessage.Refusal;
import io.varve.metadata.stream.StreamMessage.Refused;
import io.varve.metadata.stream.StreamMessage.Subscribe;
import io.varve.metadata.stream.StreamMessage.ToFollower;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Streams the metadata that a voter has applied to its followers. <i>Confined to one loop.</i>
 *
 * <p>A follower gets the missing deltas if the history has them, or else a full image, and then each new delta. Nothing is queued for a stream
 * under backpressure: it resumes from the history, or from a full image if it fell too far behind. A follower that is ahead of this voter gets only
 * the voter's position until the voter catches up.
 */
public final class MetadataFeed {

    private final FeedSettings settings;
    private final FeedPort port;
    private final DeltaHistory history;
    private final TreeMap<Long, Subscriber> subscribers = new TreeMap<>(); // by stream, at most one for each node
    private final ImageCrc crc = new ImageCrc(); // many followers may want the same image
    private @Nullable MetadataImage image;
    private boolean inTouch = true;

    public MetadataFeed(FeedSettings settings, FeedPort port) {
        this.settings = settings;
        this.port = port;
        this.history = new DeltaHistory(settings);
    }

    /** Resets the feed and its history after the voter has started or installed a snapshot. */
    public void onImage(MetadataImage whole, long nowNanos) {
        history.clear();
        image = whole;
        serveAll(nowNanos);
    }

    /**
     * Publishes an applied command, including one that changed nothing.
     *
     * @throws IllegalArgumentException if the delta does not follow the feed's image
     */
    public void onApplied(MetadataDelta delta, MetadataImage next, long nowNanos) {
        if (image == null || image.index() != delta.prevIndex()) {
            throw new IllegalArgumentException("delta " + delta.index() + " follows index " + delta.prevIndex()
                    + ", but the feed is at " + (image == null ? "no image" : String.valueOf(image.index())));
        }
        history.add(delta);
        image = next;
        serveAll(nowNanos);
    }

    /** Tells the followers whether this voter is in contact with a leader, so that they can switch voters if it is not. */
    public void onTouch(boolean now, long nowNanos) {
        if (inTouch != now) {
            inTouch = now;
            subscribers.values().forEach(s -> current(s, nowNanos));
        }
    }

    /** @param stream a number that increases with each stream opened to this process */
    public void onSubscribe(long stream, Subscribe subscribe, long nowNanos) {
        var older = subscribers.get(stream);
        if (older != null && older.subscription() >= subscribe.subscription()) {
            return; // a duplicate
        }
        var has = image;
        var refused = has == null
                ? new Refused(subscribe.subscription(), Refusal.STARTING, "this voter has not loaded the metadata yet")
                : contradiction(subscribe, has);
        if (refused != null) {
            subscribers.remove(stream);
            port.send(stream, refused);
            return;
        }
        for (var other : List.copyOf(subscribers.values())) {
            if (other.nodeId() == subscribe.nodeId() && other.stream != stream) {
                subscribers.remove(other.stream);
                port.close(other.stream);
            }
        }
        var subscriber = new Subscriber(stream, subscribe, nowNanos);
        subscriber.ready = older == null || older.ready;
        subscribers.put(stream, subscriber);
        serve(subscriber, nowNanos);
        current(subscriber, nowNanos);
    }

    private @Nullable Refused contradiction(Subscribe s, MetadataImage has) {
        boolean differs = s.lastIndex() == has.index()
                ? s.lastTerm() != has.term()
                : s.lastIndex() < has.index() && history.contradicts(s.lastIndex(), s.lastTerm());
        return differs
                ? new Refused(
                        s.subscription(),
                        Refusal.DIVERGED,
                        "node " + s.nodeId() + " has term " + s.lastTerm() + " at index " + s.lastIndex()
                                + ", which does not match this cluster's metadata log")
                : null;
    }

    /** Resumes a stream that accepts messages again. */
    public void onReady(long stream, long nowNanos) {
        var subscriber = subscribers.get(stream);
        if (subscriber != null) {
            subscriber.ready = true;
            serve(subscriber, nowNanos);
        }
    }

    public void onClosed(long stream) {
        subscribers.remove(stream);
    }

    /** Must be called several times per keepalive interval. */
    public void tick(long nowNanos) {
        long keepalive = settings.keepalive().toNanos();
        for (var s : subscribers.values()) {
            if (nowNanos - s.lastSentNanos >= keepalive) {
                current(s, nowNanos);
            }
        }
    }

    public int subscribers() {
        return subscribers.size();
    }

    private void serveAll(long nowNanos) {
        subscribers.values().forEach(s -> serve(s, nowNanos));
    }

    private void serve(Subscriber s, long nowNanos) {
        var has = image;
        while (has != null && s.ready) {
            var piece = s.nextOfImage(settings.messageRecords(), crc);
            if (piece != null) {
                send(s, piece, nowNanos);
            } else if (s.wantsWhole() && has.index() >= s.sentIndex()) {
                s.begin(has);
            } else if (s.sentIndex() >= has.index()) {
                return;
            } else {
                var deltas = history.after(s.sentIndex());
                if (deltas.isEmpty()) {
                    s.begin(has); // The history does not contain the follower's index.
                } else {
                    s.sentUpTo(deltas.get(deltas.size() - 1).index());
                    send(s, new Deltas(s.subscription(), deltas), nowNanos);
                }
            }
        }
    }

    /** Sends this voter's position, unless the stream is under backpressure or is sending an image. */
    private void current(Subscriber s, long nowNanos) {
        var has = image;
        if (has != null && s.ready && s.isIdle()) {
            send(s, new Current(s.subscription(), has.index(), has.term(), inTouch), nowNanos);
        }
    }

    private void send(Subscriber s, ToFollower message, long nowNanos) {
        s.lastSentNanos = nowNanos;
        s.ready = port.send(s.stream, message);
    }
}
