// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.record.Sizes;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The sending end of a link to one other node. Its three streams are up together or not at all. The link connects while both nodes have a
 * node epoch, and is up when the incarnation that the metadata names has accepted all three streams (P7). When any stream ends, the link
 * releases its queued messages, notifies the leaders once, and reconnects after a backoff, which doubles until a heartbeat is answered.
 *
 * <p>It is a pure core that takes events and acts through {@link PeerLinkPort}. Bulk frames are written only in {@link #endOfTurn}, so that
 * the messages of a turn share frames. Every queue is bounded (I26): the link rejects excess messages as BUSY on behalf of the other node.
 * <i>Confined</i> to one loop.
 */
public final class PeerLink {
    private static final PeerStream[] KINDS = PeerStream.values();
    private static final PeerStream[] BULK = {PeerStream.DATA, PeerStream.CATCH_UP};

    /** More than a jumbo frame, so that at least one packet has the full size. */
    private static final int PADDING_BYTES = 10_000;

    private final NodeIdentity self;
    private final int peerNodeId;
    private final int number;
    private final LinkSettings settings;
    private final PeerLinkPort port;
    private final OutboundStream[] streams = new OutboundStream[KINDS.length];
    private final LaneQueue[] queues = new LaneQueue[BULK.length];
    private final LinkHeartbeats heartbeats;
    private final LinkDistance distance = new LinkDistance();
    private long ownBrokerEpoch = -1;
    private long targetBrokerEpoch = -1;
    private @Nullable UUID peerIncarnation; // as reported in the current connection attempt
    private int peerLinksMax;
    private long lastStreamId;
    private long nextAttemptNanos;
    private long attemptNanos;
    private int failures;
    private String lastFailure = "";
    private boolean up;
    private boolean stopped;
    private boolean padded;

    /** @param number distinguishes the links to one node */
    public PeerLink(NodeIdentity self, int peerNodeId, int number, LinkSettings settings, PeerLinkPort port) {
        this.self = self;
        this.peerNodeId = peerNodeId;
        this.number = number;
        this.settings = settings;
        this.port = port;
        for (PeerStream kind : KINDS) {
            streams[kind.ordinal()] = new OutboundStream(kind);
        }
        for (PeerStream kind : BULK) {
            queues[kind.ordinal()] = new LaneQueue(settings.limits());
        }
        heartbeats = new LinkHeartbeats(settings.times());
    }

    /** Sets this node's node epoch, and reconnects if it has changed. */
    public void registered(long brokerEpoch, long nowNanos) {
        if (brokerEpoch != ownBrokerEpoch) {
            ownBrokerEpoch = brokerEpoch;
            reconnect("this node has registered again, with node epoch " + brokerEpoch, nowNanos);
        }
    }

    /** Sets the other node's node epoch, which is empty if it is not registered, and reconnects if it has changed. */
    public void targetChanged(OptionalLong brokerEpoch, long nowNanos) {
        long target = brokerEpoch.orElse(-1);
        // The peer has registered again, so the sessions on this link belong to its previous incarnation (P7).
        if (target != targetBrokerEpoch) {
            targetBrokerEpoch = target;
            reconnect(
                    target < 0
                            ? "node " + peerNodeId + " is not registered"
                            : "node " + peerNodeId + " has registered again, with node epoch " + target,
                    nowNanos);
        }
    }

    /** Sets whether the heartbeats of the bulk streams are large. A stalled node must show that it passes batches, even if there are none (P66). */
    public void padHeartbeats(boolean now) {
        padded = now;
    }

    private void reconnect(String why, long nowNanos) {
        end(why, nowNanos);
        lastFailure = ""; // It was about an earlier registration.
        failures = 0;
        nextAttemptNanos = nowNanos;
        connect(nowNanos);
    }

    private void connect(long nowNanos) {
        boolean wanted = !stopped && ownBrokerEpoch >= 0 && targetBrokerEpoch >= 0;
        if (!wanted || streams[0].state != StreamState.DOWN || nowNanos - nextAttemptNanos < 0) {
            return;
        }
        attemptNanos = nowNanos;
        for (OutboundStream stream : streams) {
            stream.begin(++lastStreamId);
            port.connect(stream.kind, stream.streamId);
        }
    }

    /** Called when a stream is connected. Sends its Hello. */
    public void streamUp(PeerStream kind, long streamId, long nowNanos) {
        OutboundStream stream = streams[kind.ordinal()];
        if (!stream.isAt(streamId, StreamState.CONNECTING)) {
            return;
        }
        stream.state = StreamState.GREETING;
        write(
                stream,
                new PeerFrame.Hello(
                        self.clusterId(),
                        self.nodeId(),
                        ownBrokerEpoch,
                        self.incarnation(),
                        self.versions(),
                        streamId,
                        number,
                        kind,
                        new PeerFrame.Target(peerNodeId, targetBrokerEpoch)),
                0);
    }

    /** Called when a stream or a connection attempt has failed, or was closed by the other end. */
    public void streamDown(PeerStream kind, long streamId, String why, long nowNanos) {
        if (streams[kind.ordinal()].isCurrent(streamId)) {
            end("the " + kind + " stream to node " + peerNodeId + " ended: " + why, nowNanos);
            lastFailure = why;
        }
    }

    /** Called when the transport can accept more frames. */
    public void writable(PeerStream kind, long streamId) {
        OutboundStream stream = streams[kind.ordinal()];
        if (stream.isCurrent(streamId)) {
            stream.aheadBytes = 0;
        }
    }

    /**
     * Queues a leader's message, and takes ownership of its chunks. The message is dropped if the link is down. An Open discards the queued
     * messages of its partition's earlier sessions (P7).
     */
    public void send(PeerStream kind, ReplicaMessage.ToFollower message, long nowNanos) {
        boolean isCommit = message instanceof ReplicaMessage.Commit;
        if (isCommit != (kind == PeerStream.CONTROL)) {
            LaneQueue.release(message);
            throw new IllegalArgumentException(
                    "a " + message.getClass().getSimpleName() + " cannot be sent on the " + kind + " stream");
        }
        if (!up) {
            LaneQueue.release(message);
            return;
        }
        if (message instanceof ReplicaMessage.Open open) {
            for (LaneQueue queue : queues) {
                queue.dropSessionsBelow(open.partition(), open.session());
            }
            heartbeats.dropSessionsBelow(open.partition(), open.session());
        }
        LinkSettings.Limits limits = settings.limits();
        if (queuedMessages() >= limits.queueMaxMessages()
                || (queuedBytes() > 0 && queuedBytes() + LaneQueue.costBytes(message) > limits.queueMaxBytes())) {
            refuse(message);
        } else if (message instanceof ReplicaMessage.Commit commit) {
            heartbeats.add(commit);
        } else {
            queues[kind.ordinal()].add(message);
        }
    }

    /** Responds with a Nack, so that the leader does not wait for a message that is never sent. */
    private void refuse(ReplicaMessage.ToFollower message) {
        LaneQueue.release(message);
        port.deliver(new ReplicaMessage.Nack(
                message.partition(),
                message.leaderEpoch(),
                message.session(),
                targetBrokerEpoch,
                NackCode.BUSY,
                FollowerPosition.withoutLog(message.leaderEpoch()),
                queuedMessages() + " messages (" + Sizes.of(queuedBytes()) + ") are queued for the link to node "
                        + peerNodeId));
    }

    /** Handles a frame, and takes ownership of it. A frame from an earlier connection attempt is dropped. */
    public void onFrame(PeerStream kind, long streamId, PeerFrame frame, long nowNanos) {
        OutboundStream stream = streams[kind.ordinal()];
        if (!stream.isCurrent(streamId)) {
            frame.release();
            return;
        }
        stream.heardNanos = nowNanos;
        if (stream.state == StreamState.GREETING && frame instanceof PeerFrame.HelloAnswer answer) {
            onHelloAnswer(stream, answer, nowNanos);
        } else if (stream.state == StreamState.UP && frame instanceof PeerFrame.PulseAnswer answer) {
            heartbeatAnswered(stream, answer, nowNanos);
        } else if (stream.state == StreamState.UP
                && frame instanceof PeerFrame.Messages messages
                && messages.messages().stream().allMatch(ReplicaMessage.ToLeader.class::isInstance)) {
            messages.messages().forEach(message -> answered(kind, (ReplicaMessage.ToLeader) message));
        } else {
            frame.release();
            end(
                    "node " + peerNodeId + " sent " + frame.getClass().getSimpleName() + " on the " + kind
                            + " stream while it was " + stream.state,
                    nowNanos);
        }
    }

    private void heartbeatAnswered(OutboundStream stream, PeerFrame.PulseAnswer answer, long nowNanos) {
        if (stream.kind != PeerStream.CONTROL) {
            stream.isProbed &= stream.probeNanos != answer.sentNanos();
            return;
        }
        heartbeats.answered(answer.sentNanos());
        distance.answered(answer.sentNanos(), nowNanos);
        for (LaneQueue queue : queues) {
            queue.scaleWindow(windowFactor());
        }
        failures = 0;
        if (up) {
            port.linkHeard();
        }
    }

    private void onHelloAnswer(OutboundStream stream, PeerFrame.HelloAnswer answer, long nowNanos) {
        // The peer may have restarted before this node's metadata shows it (P7).
        boolean expected = answer.brokerEpoch() == targetBrokerEpoch;
        boolean same = peerIncarnation == null || peerIncarnation.equals(answer.incarnation());
        if (!answer.accepted()) {
            end(
                    "node " + peerNodeId + " refused the connection: " + answer.verdict() + ", " + answer.detail(),
                    nowNanos);
        } else if (!expected || !same) {
            end(
                    "node " + peerNodeId + " responded as incarnation " + answer.incarnation() + " with node epoch "
                            + answer.brokerEpoch() + ", but incarnation " + peerIncarnation + " with node epoch "
                            + targetBrokerEpoch + " was expected",
                    nowNanos);
        } else {
            peerIncarnation = answer.incarnation();
            peerLinksMax = answer.linksMax();
            stream.state = StreamState.UP;
            up = true;
            for (OutboundStream each : streams) {
                up &= each.state == StreamState.UP;
            }
            if (up) {
                lastFailure = "";
                heartbeats.start(nowNanos);
                for (OutboundStream each : streams) {
                    each.probeNanos = nowNanos - settings.times().heartbeatIntervalNanos();
                }
                port.linkUp();
            }
        }
    }

    private void answered(PeerStream kind, ReplicaMessage.ToLeader answer) {
        if (up) {
            for (PeerStream bulk : BULK) {
                queues[bulk.ordinal()].answered(answer, bulk == kind);
            }
            port.deliver(answer);
        }
    }

    /** Closes the link after a timeout, reconnects if that is due, and then calls {@link #endOfTurn}. */
    public void tick(long nowNanos) {
        LinkSettings.Times times = settings.times();
        boolean isConnecting = !up && streams[0].state != StreamState.DOWN;
        if (isConnecting && nowNanos - attemptNanos >= times.handshakeTimeoutNanos()) {
            end(
                    "node " + peerNodeId + " did not connect and complete the handshake within "
                            + millis(times.handshakeTimeoutNanos()),
                    nowNanos);
        } else if (up && heartbeats.isOverdue(nowNanos)) {
            end(
                    "node " + peerNodeId + " did not answer a heartbeat for " + millis(times.heartbeatTimeoutNanos()),
                    nowNanos);
        }
        for (PeerStream kind : BULK) {
            OutboundStream stream = streams[kind.ordinal()];
            long silentNanos = Math.min(nowNanos - stream.probeNanos, nowNanos - stream.heardNanos);
            if (up && stream.isProbed && silentNanos >= times.bulkTimeoutNanos()) {
                end(
                        "node " + peerNodeId + " did not answer a heartbeat on the " + kind + " stream for "
                                + millis(times.bulkTimeoutNanos()),
                        nowNanos);
            }
        }
        connect(nowNanos);
        endOfTurn(nowNanos);
    }

    /** Writes as much as the limits allow. It is called after the events of a turn, and after the replicas have ended their turn. */
    public void endOfTurn(long nowNanos) {
        if (!up) {
            return;
        }
        OutboundStream control = streams[PeerStream.CONTROL.ordinal()];
        for (PeerFrame.Pulse heartbeat = heartbeats.take(nowNanos);
                heartbeat != null;
                heartbeat = heartbeats.take(nowNanos)) {
            write(control, heartbeat, 0);
        }
        for (PeerStream kind : BULK) {
            probe(streams[kind.ordinal()], nowNanos);
            writeBulk(streams[kind.ordinal()], queues[kind.ordinal()]);
        }
    }

    /** Sends a heartbeat on a bulk stream. Each stream is a separate connection, which may be half open while the others work. */
    private void probe(OutboundStream stream, long nowNanos) {
        if (!stream.isProbed && nowNanos - stream.probeNanos >= settings.times().heartbeatIntervalNanos()) {
            stream.isProbed = true;
            stream.probeNanos = nowNanos;
            write(stream, new PeerFrame.Pulse(nowNanos, List.of(), padded ? PADDING_BYTES : 0), 0);
        }
    }

    private void writeBulk(OutboundStream stream, LaneQueue queue) {
        while (stream.aheadBytes < settings.limits().frameBytes()) {
            List<ReplicaMessage.ToFollower> messages = queue.take();
            if (messages.isEmpty()) {
                return;
            }
            long bytes = 0;
            for (ReplicaMessage.ToFollower message : messages) {
                bytes += LaneQueue.costBytes(message);
            }
            write(stream, new PeerFrame.Messages(messages), bytes);
        }
    }

    private void write(OutboundStream stream, PeerFrame frame, long bytes) {
        stream.aheadBytes += bytes;
        port.write(stream.kind, stream.streamId, frame);
    }

    private void end(String why, long nowNanos) {
        lastFailure = why;
        boolean wasOpen = false;
        for (OutboundStream stream : streams) {
            if (stream.state != StreamState.DOWN) {
                wasOpen = true;
                stream.state = StreamState.DOWN;
                port.disconnect(stream.kind, stream.streamId);
            }
        }
        for (LaneQueue queue : queues) {
            queue.clear();
        }
        heartbeats.clear();
        peerIncarnation = null;
        if (wasOpen) {
            nextAttemptNanos = nowNanos + backoffNanos();
            failures++;
        }
        if (up) {
            up = false;
            port.linkDown(why);
        }
    }

    private static String millis(long nanos) {
        return nanos / 1_000_000 + " ms";
    }

    private long backoffNanos() {
        LinkSettings.Times times = settings.times();
        long backoff = times.backoffMinNanos();
        for (int i = 0; i < failures && backoff < times.backoffMaxNanos(); i++) {
            backoff *= 2;
        }
        return Math.min(backoff, times.backoffMaxNanos()) + times.jitterNanos();
    }

    /** Closes the link until the next call of {@link #targetChanged}. That is no failure. */
    public void suspend(String why, long nowNanos) {
        targetBrokerEpoch = -1;
        reconnect(why, nowNanos);
    }

    /** Closes the link permanently. */
    public void stop(String why, long nowNanos) {
        stopped = true;
        end(why, nowNanos);
    }

    public boolean isUp() {
        return up;
    }

    /** Returns how many links the other node allowed in the last handshake. */
    public int peerLinksMax() {
        return peerLinksMax;
    }

    /** Returns how many times the smallest window a partition may have in flight on this link. */
    public int windowFactor() {
        return distance.windowFactor(settings.limits());
    }

    /** Why the link went down, or why the last attempt failed; empty while it is up, and before the first attempt has ended. */
    public String lastFailure() {
        return lastFailure;
    }

    public StreamState state(PeerStream kind) {
        return streams[kind.ordinal()].state;
    }

    /** Returns the queued bytes, including the overhead of each message. */
    public long queuedBytes() {
        return queues[0].queuedBytes() + queues[1].queuedBytes();
    }

    public int queuedMessages() {
        return queues[0].queuedMessages() + queues[1].queuedMessages() + heartbeats.waiting();
    }

    /** Returns the bytes that were written to a bulk stream and have no response yet. */
    public long inFlightBytes(PeerStream kind) {
        return kind == PeerStream.CONTROL ? 0 : queues[kind.ordinal()].inFlightBytes();
    }
}
