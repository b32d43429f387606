// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.LoopThread;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.FeedSettings;
import io.varve.metadata.stream.FollowerSettings;
import io.varve.node.control.FeedLoop;
import io.varve.node.control.MetadataDialler;
import io.varve.node.control.MetadataFeedService;
import io.varve.node.control.MetadataStream;
import io.varve.node.control.MetadataSwitch;
import io.varve.node.feature.NodeStep;
import io.varve.node.peer.PeerChannels;
import io.varve.node.quorum.KnownVoters;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Provides this node's metadata. A voter reads it from the Raft log and serves it to observers. An observer streams it from a voter. */
final class MetadataStep implements NodeStep, QuorumStep.Listener {

    private final int nodeId;
    private final PeerListenerStep peers;
    private final QuorumStep quorum;
    private final TaskWatch tasks;
    private final Consumer<String> onDiverged;
    private final MetadataSwitch source = new MetadataSwitch();
    private @Nullable FeedLoop feed; // guarded by this, as are the fields below
    private @Nullable MetadataFeedService service;
    private @Nullable MetadataStream stream;
    private boolean stopped;

    /** @param onDiverged called if this node's metadata has diverged from the cluster's */
    MetadataStep(int nodeId, PeerListenerStep peers, QuorumStep quorum, TaskWatch tasks, Consumer<String> onDiverged) {
        this.nodeId = nodeId;
        this.peers = peers;
        this.quorum = quorum;
        this.tasks = tasks;
        this.onDiverged = onDiverged;
    }

    @Override
    public String name() {
        return "metadata";
    }

    @Override
    public void start() {
        PeerChannels channels = peers.channels();
        quorum.known().listen(this::votersChanged);
        quorum.listen(this);
        synchronized (this) {
            if (feed == null) {
                lost();
            }
        }
        source.listen(new MetadataListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                if (!delta.changedBrokers().isEmpty()) {
                    channels.imageChanged(image);
                }
            }

            @Override
            public void onImageReset(MetadataImage image) {
                channels.imageChanged(image);
            }
        });
    }

    @Override
    public synchronized void gained(MetadataQuorum own) {
        if (stopped) {
            return;
        }
        FeedLoop served = FeedLoop.start(LoopThread.factory(), own, FeedSettings.DEFAULT, tasks);
        MetadataFeedService serving = new MetadataFeedService(served);
        feed = served;
        service = serving;
        peers.listener().add(serving);
        MetadataStream former = stream;
        stream = null;
        source.follow(own, () -> {
            if (former != null) {
                quorum.runOnVoterThread(former::close); // Closing blocks.
            }
        });
    }

    @Override
    public synchronized void lost() {
        if (stopped || stream != null) {
            return;
        }
        if (service != null) {
            peers.listener().remove(service);
            service = null;
        }
        if (feed != null) {
            feed.retire();
            feed = null;
        }
        MetadataStream followed = MetadataStream.start(
                LoopThread.factory(),
                nodeId,
                others(),
                new MetadataDialler(peers.channels()),
                FollowerSettings.DEFAULT,
                tasks,
                onDiverged);
        stream = followed;
        source.follow(followed, () -> {});
    }

    private synchronized void votersChanged() {
        if (stream != null) {
            stream.voters(others());
        }
    }

    /** Returns the other voters. If none is known, it returns this node, so that the stream waits. */
    private List<Integer> others() {
        List<Integer> others =
                known().toAsk().stream().filter(voter -> voter != nodeId).toList();
        return others.isEmpty() ? List.of(nodeId) : others;
    }

    MetadataSource source() {
        return source;
    }

    KnownVoters known() {
        return quorum.known();
    }

    QuorumStep quorum() {
        return quorum;
    }

    /** Returns this node's voter, or empty on an observer. */
    Optional<MetadataQuorum> voter() {
        return quorum.voter();
    }

    @Override
    public synchronized void stop() {
        stopped = true;
        if (feed != null) {
            feed.close();
        }
        if (stream != null) {
            stream.close();
        }
    }
}
