// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.stream.StreamMessage.Current;
import io.varve.metadata.stream.StreamMessage.Deltas;
import io.varve.metadata.stream.StreamMessage.ImageEnd;
import io.varve.metadata.stream.StreamMessage.ImagePart;
import io.varve.metadata.stream.StreamMessage.Refusal;
import io.varve.metadata.stream.StreamMessage.Refused;
import io.varve.metadata.stream.StreamMessage.Subscribe;
import io.varve.metadata.stream.StreamMessage.ToFollower;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows a voter's metadata feed on an observer. <i>Confined to one loop.</i>
 *
 * <pre>
 * waiting   -> following   the backoff is over, or a newer image is needed: it subscribes after its own position
 * following -> waiting     the voter is silent, gone, refuses, or stays behind: it tries the next one, at once or after a backoff
 * </pre>
 *
 * <p>Invariants: the index never falls; a delta is applied only to the image that it follows (P3), so that the image at
 * an index is the voters' (I23).
 */
public final class FeedFollower {

    /** The number of resyncs without progress after which another voter is tried. */
    private static final int MAX_RESYNCS = 3;

    private static final long NEVER = Long.MIN_VALUE;

    private final int nodeId;
    private final FollowerSettings settings;
    private final FollowerPort port;
    private final VoterRound round;
    private MetadataImage image;
    private boolean following; // else waiting
    private long numbers; // the last stream or subscription number
    private long stream;
    private long subscription;
    private long actNanos = NEVER; // while waiting: when to connect
    private long contactNanos;
    private long behindSinceNanos = NEVER;
    private boolean current;
    private int resyncs;
    private boolean needsFullImage; // whether the local image is suspect
    private @Nullable PartialImage partial;
    private long wantedIndex;
    private long wantedUntilNanos = NEVER;
    private int wantedTries;

    /** @param start the initial image, or {@link MetadataImage#EMPTY} */
    public FeedFollower(
            int nodeId, List<Integer> voters, MetadataImage start, FollowerSettings settings, FollowerPort port) {
        this.nodeId = nodeId;
        this.settings = settings;
        this.port = port;
        this.round = new VoterRound(voters, settings);
        this.image = start;
    }

    public long index() {
        return image.index();
    }

    /** Returns whether a voter in contact with the quorum has recently confirmed that this image is the newest. */
    public boolean isCurrent() {
        return current;
    }

    /** Replaces the voters and the order in which they are tried. The current voter is kept if it is listed. */
    public void voters(List<Integer> order, long nowNanos) {
        if (!round.replace(order) && following) {
            leave();
            connect(nowNanos);
        }
    }

    /** Must be called at least every 100 ms. */
    public void tick(long nowNanos) {
        if (!following) {
            if (actNanos == NEVER || nowNanos - actNanos >= 0) {
                connect(nowNanos);
            }
            return;
        }
        long silence = settings.silence().toNanos();
        if (nowNanos - contactNanos > silence || (behindSinceNanos != NEVER && nowNanos - behindSinceNanos > silence)) {
            next(nowNanos);
        } else if (wantedUntilNanos != NEVER && nowNanos - wantedUntilNanos >= 0) {
            wantedTries++;
            if (wantedTries >= round.size()) {
                forgetWanted(); // A caller that still needs the index will ask again.
            } else {
                wantedUntilNanos = nowNanos + settings.catchUpTimeout().toNanos();
                next(nowNanos);
            }
        }
    }

    /**
     * Requests an index on which another node already acts (P2). If the voter does not deliver it soon, the next one is tried. Pass one more than
     * {@link #index} to request any newer image.
     */
    public void wanted(long index, long nowNanos) {
        if (index <= image.index()) {
            return;
        }
        wantedIndex = Math.max(wantedIndex, index);
        if (wantedUntilNanos != NEVER) {
            return;
        }
        wantedTries = 0;
        wantedUntilNanos = nowNanos + settings.catchUpTimeout().toNanos();
        if (!following) {
            connect(nowNanos);
        } else if (partial == null) {
            subscribe(); // a feed answers at once
        }
    }

    /** Handles a stream that broke or could not be opened. */
    public void onClosed(long closed, long nowNanos) {
        if (closed == stream && following) {
            next(nowNanos);
        }
    }

    public void onMessage(ToFollower message, long nowNanos) {
        if (!following || message.subscription() != subscription) {
            return;
        }
        contactNanos = nowNanos;
        switch (message) {
            case Deltas deltas -> apply(deltas.deltas(), nowNanos);
            case ImagePart part -> {
                if (part.part() == 0) {
                    partial = new PartialImage();
                }
                if (partial == null || !partial.add(part)) {
                    resync(nowNanos);
                }
            }
            case ImageEnd end -> complete(end, nowNanos);
            case Current c -> compare(c, nowNanos);
            case Refused refused -> {
                if (refused.reason() == Refusal.DIVERGED) {
                    port.diverged(refused.detail());
                }
                next(nowNanos);
            }
        }
    }

    private void apply(List<MetadataDelta> deltas, long nowNanos) {
        var applied = new ArrayList<MetadataDelta>();
        var next = image;
        boolean gap = false;
        for (var d : deltas) {
            if (d.index() <= next.index()) {
                continue; // a duplicate
            }
            gap = d.prevIndex() != next.index(); // P3
            if (gap) {
                break;
            }
            try {
                next = next.plus(d);
            } catch (IllegalArgumentException e) {
                needsFullImage = true; // The next delta does not apply, so this image differs from the voters'.
                gap = true;
                break;
            }
            applied.add(d);
        }
        if (!applied.isEmpty()) {
            partial = null;
            moved(new MetadataUpdate(applied, next, false));
        }
        if (gap) {
            resync(nowNanos);
        }
    }

    private void complete(ImageEnd end, long nowNanos) {
        var whole = partial == null ? null : partial.end(end).orElse(null);
        partial = null;
        if (whole == null) {
            resync(nowNanos);
        } else if (whole.index() > image.index() || (needsFullImage && whole.index() == image.index())) {
            needsFullImage = false;
            moved(MetadataUpdate.reset(whole));
        }
    }

    private void moved(MetadataUpdate update) {
        image = update.image();
        resyncs = 0;
        behindSinceNanos = NEVER;
        round.progress();
        if (image.index() >= wantedIndex) {
            forgetWanted();
        }
        port.publish(update);
    }

    private void compare(Current c, long nowNanos) {
        current = c.index() == image.index() && c.inTouch() && !needsFullImage;
        if (c.index() > image.index()) {
            resync(nowNanos); // The feed has sent everything, so a message was lost.
        } else if (c.index() < image.index() || !c.inTouch()) {
            behindSinceNanos = behindSinceNanos == NEVER ? nowNanos : behindSinceNanos;
        } else {
            behindSinceNanos = NEVER;
            resyncs = 0;
            round.progress();
        }
    }

    private void forgetWanted() {
        wantedIndex = 0;
        wantedUntilNanos = NEVER;
    }

    private void resync(long nowNanos) {
        partial = null;
        resyncs++;
        if (resyncs > MAX_RESYNCS) {
            next(nowNanos);
        } else {
            subscribe();
        }
    }

    private void subscribe() {
        subscription = ++numbers;
        port.send(stream, new Subscribe(nodeId, subscription, image.index(), image.term(), needsFullImage));
    }

    private void next(long nowNanos) {
        leave();
        long wait = round.nextAfterNanos();
        if (wait == 0) {
            connect(nowNanos);
        } else {
            actNanos = nowNanos + wait;
        }
    }

    private void leave() {
        port.close(stream);
        following = false;
        stream = 0;
        subscription = 0;
        partial = null;
        current = false;
        resyncs = 0;
        behindSinceNanos = NEVER;
    }

    private void connect(long nowNanos) {
        following = true;
        stream = ++numbers;
        contactNanos = nowNanos;
        port.connect(round.voter(), stream);
        subscribe();
    }
}
