// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.loop.Loop;
import io.varve.replication.Partition;
import io.varve.replication.PeerDeliveries;
import io.varve.replication.link.AcceptedStreams;
import io.varve.replication.link.InboxPort;
import io.varve.replication.link.NodeIdentity;
import io.varve.replication.link.PeerFrame;
import io.varve.replication.link.PeerInbox;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving end of the streams on one network thread: a {@link PeerInbox} on a loop of that thread. Methods say where they may
 * be called; the rest is <i>confined to that loop</i>.
 */
final class InboxShell implements InboxPort, PeerTransport.Inbox {

    private static final Logger LOG = LoggerFactory.getLogger(InboxShell.class);

    private final PushDependencies dependencies;
    private final PushSettings settings;
    private final PeerInbox inbox;
    private final Loop loop;
    private final PeerDeliveries deliveries = new PeerDeliveries();
    private final Map<Long, PeerTransport.Inbound> streams = new HashMap<>();
    private final AtomicLong lastId = new AtomicLong();
    private boolean isTickScheduled;
    private boolean stopped;

    InboxShell(
            NodeIdentity self,
            PushDependencies dependencies,
            PushSettings settings,
            AcceptedStreams accepted,
            Loop.Factory loops) {
        this.dependencies = dependencies;
        this.settings = settings;
        this.inbox = new PeerInbox(self, settings.inbox(), accepted, this);
        this.loop = loops.open("inbox", this::endOfTurn);
    }

    // ---- any thread

    @Override
    public void post(Runnable event) {
        loop.post(event);
    }

    @Override
    public long opened(PeerTransport.Inbound stream) {
        long id = lastId.incrementAndGet();
        loop.post(() -> {
            if (stopped) {
                stream.end("this node no longer accepts replication streams");
            } else {
                streams.put(id, stream);
                inbox.opened(id, loop.nowNanos());
            }
        });
        return id;
    }

    @Override
    public void arriving(long id) {
        loop.post(() -> inbox.arriving(id));
    }

    @Override
    public void arrived(long id, PeerFrame frame) {
        loop.post(() -> {
            PeerTransport.Inbound stream = streams.get(id);
            if (stream == null) {
                frame.release();
                return;
            }
            try {
                inbox.onFrame(id, frame, loop.nowNanos());
                stream.taken();
            } catch (RuntimeException broken) { // The failure ends only this stream.
                LOG.error("inbound stream {}: could not process a frame", id, broken);
                inbox.closed(id);
                streams.remove(id);
                stream.end("could not process a frame");
            }
        });
    }

    @Override
    public void gone(long id) {
        loop.post(() -> {
            PeerTransport.Inbound stream = streams.remove(id);
            if (stream != null) {
                inbox.closed(id);
                stream.end("the stream was closed");
            }
        });
    }

    void registered(long brokerEpoch) {
        loop.post(() -> inbox.registered(brokerEpoch));
    }

    void imageApplied(NodeRegistry members) {
        loop.post(() -> {
            inbox.membersChanged(members);
            inbox.metadataApplied(members.metadataIndex(), loop.nowNanos());
        });
    }

    /** Completes when every stream has ended. */
    CompletableFuture<Void> stop(String why) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.post(() -> {
            stopped = true;
            inbox.stop(why);
            done.complete(null);
        });
        return done;
    }

    CompletableFuture<Integer> streamCount() {
        CompletableFuture<Integer> count = new CompletableFuture<>();
        loop.post(() -> count.complete(inbox.streamCount()));
        return count;
    }

    // ---- loop iterations

    private void endOfTurn() {
        if (inbox.isWaiting() && !isTickScheduled) {
            isTickScheduled = true;
            loop.schedule(settings.tickNanos(), () -> {
                isTickScheduled = false;
                inbox.tick(loop.nowNanos());
            });
        }
        inbox.endOfTurn(loop.nowNanos());
        deliveries.flush();
    }

    // ---- the inbox's port

    @Override
    public boolean deliver(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowNanos) {
        Partition partition = dependencies.replicas().find(message.partition());
        if (partition == null) {
            return false;
        }
        deliveries.message(partition, fromNode, message, replies);
        return true;
    }

    @Override
    public long appliedMetadataIndex() {
        return dependencies.metadata().appliedIndex();
    }

    @Override
    public void metadataWanted(long index) {
        dependencies.metadata().wanted(index);
    }

    @Override
    public void write(long inboundId, PeerFrame frame) {
        PeerTransport.Inbound stream = streams.get(inboundId);
        if (stream != null) {
            stream.write(frame);
        }
    }

    @Override
    public void close(long inboundId, String why) {
        PeerTransport.Inbound gone = streams.remove(inboundId);
        if (gone != null) {
            LOG.info("inbound stream {} ended: {}", inboundId, why);
            gone.end(why);
        }
    }
}
