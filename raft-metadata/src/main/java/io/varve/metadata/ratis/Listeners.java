// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.Applied;
import io.varve.storage.file.DescriptorShortage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This voter's image and its listeners. Updates and notifications share one lock, so a listener misses no event after its initial image.
 * <i>Thread-safe.</i> Ratis calls it on its updater thread and, on a loss of leadership, under its server lock. Listeners only enqueue work, so
 * they block neither.
 */
final class Listeners {

    private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);
    private static final long NOT_READY = 0;

    private final List<QuorumListener> listeners = new ArrayList<>(); // guarded by this
    private long readyTerm = NOT_READY; // guarded by this
    private VoterSet voters = VoterSet.NONE; // guarded by this
    private boolean closed; // guarded by this
    private @Nullable Throwable fatalCause; // guarded by this
    // Volatile: read by every thread without the lock; written under it.
    private volatile MetadataImage image = MetadataImage.EMPTY;

    MetadataImage image() {
        return image;
    }

    synchronized void add(QuorumListener listener) {
        listeners.add(listener);
        listener.onImageReset(image);
        if (voters.isKnown()) {
            listener.onVoters(voters);
        }
        if (fatalCause != null) {
            listener.onFatal(fatalCause);
        } else if (readyTerm != NOT_READY) {
            listener.onLeaderReady(readyTerm);
        }
    }

    synchronized void applied(Applied applied) {
        image = applied.image();
        var delta = applied.delta();
        dispatch(l -> l.onApplied(delta.index(), delta.term(), delta, image));
    }

    synchronized void reset(MetadataImage next) {
        image = next;
        dispatch(l -> l.onImageReset(next));
    }

    synchronized void voters(VoterSet next) {
        voters = next;
        dispatch(l -> l.onVoters(next));
    }

    synchronized void leaderReady(long term) {
        readyTerm = term;
        dispatch(l -> l.onLeaderReady(term));
    }

    synchronized void notLeader() {
        readyTerm = NOT_READY;
        dispatch(QuorumListener::onNotLeader);
    }

    /** Reports the first fatal failure, of which an {@link IOException} is a failed write. Listeners receive no events after it. */
    synchronized void fatal(Throwable failure) {
        if (fatalCause == null && !closed) {
            Throwable cause = classify(failure);
            if (cause instanceof RaftStartException known && known.kind() == RaftStartException.Kind.NO_VOTE) {
                LOG.info("{}: {}", known.getMessage(), known.hint()); // The removal was intended.
            } else if (cause instanceof RaftStartException known && known.kind() == RaftStartException.Kind.TRANSIENT) {
                LOG.warn("this voter restarts, because {}; {}", known.getMessage(), known.hint());
            } else if (cause instanceof RaftStartException known) {
                LOG.error("this voter of the metadata quorum is stopping: {}", known.getMessage());
            } else {
                LOG.error("this voter of the metadata quorum has failed", cause);
            }
            dispatch(l -> l.onFatal(cause));
            fatalCause = cause;
        }
    }

    private static Throwable classify(Throwable failure) {
        if (failure instanceof RaftStartException) {
            return failure;
        }
        // Ratis does not always pass on the cause.
        if (DescriptorShortage.isCauseOf(failure) || DescriptorShortage.isPresent()) {
            return RaftStartException.noDescriptors(failure);
        }
        return failure instanceof IOException ? RaftStartException.unwritable(failure) : failure;
    }

    synchronized boolean hasFailed() {
        return fatalCause != null;
    }

    /** Stops all notifications. */
    synchronized void close() {
        closed = true;
        listeners.clear();
    }

    private void dispatch(Consumer<QuorumListener> what) {
        if (closed || fatalCause != null) {
            return;
        }
        for (var listener : listeners) {
            try {
                what.accept(listener);
            } catch (RuntimeException e) {
                // A listener's bug must not stop the voter, and the exception would close the Raft division.
                LOG.error("a listener of the metadata quorum failed", e);
            }
        }
    }
}
