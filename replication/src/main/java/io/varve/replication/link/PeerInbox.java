// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.InvariantException;
import io.varve.replication.PeerPort;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.protocol.ReplicaMessage.Open;
import io.varve.replication.protocol.ReplicaMessage.ToFollower;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The receiving end of the streams that one thread carries. It accepts the newest incarnation of each node, passes messages to the local
 * replicas, and returns their responses on the stream that carried the message. An Open that names a newer metadata index waits for it for
 * a limited time; a peer's message never creates a replica (P2). A message for an unknown replica is rejected explicitly (P11).
 *
 * <p>A stream that its sender has abandoned may deliver messages long after a newer one was opened. The inbox accepts them until the stream
 * is closed, because sessions protect the replicas (P7). It is a pure core that takes events and acts through {@link InboxPort}. Every
 * queue is bounded (I26). <i>Confined</i> to one loop.
 */
public final class PeerInbox {
    private final InboxSettings settings;
    private final InboxPort port;
    private final PeerHandshake handshake;
    private final Map<Long, InboundStream> streams = new LinkedHashMap<>(); // oldest first
    private final ParkedOpens parked = new ParkedOpens();
    // The streams with responses to write at the end of the turn.
    private final List<InboundStream> withOutput = new ArrayList<>();
    private int pendingHandshakes;

    /** @param accepted shared by all inboxes of the node */
    public PeerInbox(NodeIdentity self, InboxSettings settings, AcceptedStreams accepted, InboxPort port) {
        this.settings = settings;
        this.port = port;
        this.handshake = new PeerHandshake(self, settings, accepted);
    }

    /** Posts the responses of a partition loop's turn, with one event for each inbox. Any thread may call it. */
    public static void answer(List<PeerPort.Answer> answers) {
        Map<PeerInbox, List<PeerPort.Answer>> byInbox = new LinkedHashMap<>();
        for (PeerPort.Answer answer : answers) {
            byInbox.computeIfAbsent(((InboundStream) answer.to()).inbox, any -> new ArrayList<>())
                    .add(answer);
        }
        byInbox.forEach((inbox, own) -> inbox.port.post(() -> own.forEach(PeerPort.Answer::deliver)));
    }

    /** Closes a stream unless it has ended by then. Any thread may call it. */
    void closeSoon(InboundStream stream, String why) {
        port.post(() -> {
            if (streams.containsKey(stream.inboundId)) {
                close(stream, why);
            }
        });
    }

    /** Sets this node's node epoch, and closes the streams that were accepted under another one. */
    public void registered(long brokerEpoch) {
        if (brokerEpoch != handshake.ownBrokerEpoch()) {
            handshake.registered(brokerEpoch);
            closeAll(true, "this node has registered again, with node epoch " + brokerEpoch);
        }
    }

    /** Updates the node registry. */
    public void membersChanged(NodeRegistry members) {
        handshake.membersChanged(members);
    }

    /** Registers a new stream, whose first frame must be a Hello. The caller chooses {@code inboundId} and never reuses it. */
    public void opened(long inboundId, long nowNanos) {
        if (pendingHandshakes >= settings.pendingHandshakesMax()) {
            port.close(inboundId, pendingHandshakes + " other streams have not completed their handshake yet");
            return;
        }
        InboundStream stream = new InboundStream(this, inboundId, nowNanos, settings.answersMax());
        if (streams.put(inboundId, stream) != null) {
            throw new InvariantException("inbound stream " + inboundId + " was opened twice");
        }
        pendingHandshakes++;
    }

    void markHasOutput(InboundStream stream) {
        if (!stream.hasOutput) {
            stream.hasOutput = true;
            withOutput.add(stream);
        }
    }

    /** Called when a stream has closed. Its parked Opens and all later responses to it are dropped. */
    public void closed(long inboundId) {
        InboundStream stream = streams.get(inboundId);
        if (stream != null) {
            drop(stream);
        }
    }

    private void drop(InboundStream stream) {
        streams.remove(stream.inboundId);
        if (stream.hello == null) {
            pendingHandshakes--;
        }
        handshake.remove(stream);
        stream.close();
        if (parked.size() > 0) {
            parked.takeIf(one -> one.stream() == stream);
        }
    }

    private void close(InboundStream stream, String why) {
        drop(stream);
        port.close(stream.inboundId, why);
    }

    private void closeAll(boolean acceptedOnly, String why) {
        for (InboundStream stream : List.copyOf(streams.values())) {
            if (!acceptedOnly || stream.hello != null) {
                close(stream, why);
            }
        }
    }

    /** Called while a frame arrives slowly. The response shows its sender that the stream makes progress (P64). */
    public void arriving(long inboundId) {
        InboundStream stream = streams.get(inboundId);
        if (stream != null && stream.hello != null && stream.hello.kind() != PeerStream.CONTROL) {
            stream.repeatHeartbeat();
        }
    }

    /** Handles a frame, and takes ownership of it. */
    public void onFrame(long inboundId, PeerFrame frame, long nowNanos) {
        InboundStream stream = streams.get(inboundId);
        if (stream == null) {
            frame.release();
            return;
        }
        PeerFrame.Hello accepted = stream.hello;
        if (accepted == null && frame instanceof PeerFrame.Hello hello) {
            onHello(stream, hello);
        } else if (accepted != null
                && frame instanceof PeerFrame.Pulse heartbeat
                && mayCarry(accepted.kind(), heartbeat)) {
            stream.heartbeat(heartbeat.sentNanos());
            for (ReplicaMessage.Commit commit : heartbeat.commits()) {
                deliver(stream, accepted.nodeId(), commit, nowNanos);
            }
        } else if (accepted != null
                && accepted.kind() != PeerStream.CONTROL
                && frame instanceof PeerFrame.Messages messages
                && messages.messages().stream().allMatch(ToFollower.class::isInstance)) {
            for (ReplicaMessage message : messages.messages()) {
                arrived(stream, accepted.nodeId(), (ToFollower) message, nowNanos);
            }
        } else {
            frame.release();
            close(
                    stream,
                    "received an unexpected " + frame.getClass().getSimpleName()
                            + (accepted == null ? " before Hello" : ""));
        }
    }

    /** High watermarks use only the control stream, so that they never queue behind bulk data. Every stream has plain heartbeats. */
    private static boolean mayCarry(PeerStream kind, PeerFrame.Pulse heartbeat) {
        return kind == PeerStream.CONTROL || heartbeat.commits().isEmpty();
    }

    private void onHello(InboundStream stream, PeerFrame.Hello hello) {
        PeerFrame.HelloAnswer answer = handshake.answer(stream, hello);
        if (answer.accepted()) {
            stream.hello = hello;
            pendingHandshakes--;
        }
        port.write(stream.inboundId, answer);
        if (!answer.accepted()) {
            close(stream, answer.verdict() + ": " + answer.detail());
        }
    }

    private void arrived(InboundStream stream, int fromNode, ToFollower message, long nowNanos) {
        if (message instanceof Open open) {
            arrivedOpen(stream, fromNode, open, port.appliedMetadataIndex(), nowNanos);
        } else {
            deliver(stream, fromNode, message, nowNanos);
        }
    }

    private void arrivedOpen(InboundStream stream, int fromNode, Open open, long applied, long nowNanos) {
        long own = handshake.ownBrokerEpoch();
        // This node has restarted, and may have lost what the leader believes that it has (P7).
        if (open.targetBrokerEpoch() != own) {
            String detail = "the session is for node epoch " + open.targetBrokerEpoch()
                    + ", but this node has node epoch " + own;
            refuse(stream, open, NackCode.STALE_INCARNATION, detail);
            return;
        }
        // If the leader's metadata is ahead, the replica may not exist here yet, so the Open waits for it (P2).
        if (open.metadataIndex() <= applied) {
            deliver(stream, fromNode, open, nowNanos);
            return;
        }
        ParkedOpens.Parked other = parked.of(fromNode, open.partition());
        if (other != null && !other.isOlderThan(open)) {
            refuse(
                    stream,
                    open,
                    NackCode.UNKNOWN_SESSION,
                    "session " + other.open().session() + " of node epoch "
                            + other.open().leaderBrokerEpoch() + " is already waiting");
        } else if (other == null && parked.size() >= settings.parkedMax()) {
            refuse(stream, open, NackCode.BUSY, parked.size() + " Open messages are already waiting for metadata");
        } else {
            parked.add(new ParkedOpens.Parked(stream, fromNode, open, nowNanos));
            port.metadataWanted(open.metadataIndex());
        }
        if (parked.size() > settings.parkedMax()) {
            throw new InvariantException(
                    parked.size() + " Open messages are waiting, but the limit is " + settings.parkedMax() + " (I26)");
        }
    }

    private void deliver(InboundStream stream, int fromNode, ToFollower message, long nowNanos) {
        if (!port.deliver(fromNode, message, stream, nowNanos)) {
            LaneQueue.release(message);
            refuse(stream, message, NackCode.UNKNOWN_REPLICA, "");
        }
    }

    private void refuse(InboundStream stream, ReplicaMessage message, NackCode code, String detail) {
        stream.reply(new ReplicaMessage.Nack(
                message.partition(),
                message.leaderEpoch(),
                message.session(),
                handshake.ownBrokerEpoch(),
                code,
                FollowerPosition.withoutLog(0),
                detail));
    }

    /** Called when all local replicas have applied the metadata up to this index. Delivers the Opens that waited for it. */
    public void metadataApplied(long index, long nowNanos) {
        if (parked.size() == 0) {
            return;
        }
        for (ParkedOpens.Parked one : parked.takeIf(each -> each.open().metadataIndex() <= index)) {
            arrivedOpen(one.stream(), one.fromNode(), one.open(), index, nowNanos);
        }
    }

    /** Returns whether a timeout is running, so that the inbox needs ticks. */
    public boolean isWaiting() {
        return pendingHandshakes > 0 || parked.size() > 0;
    }

    /** Handles the timeouts of parked Opens and of handshakes, and then calls {@link #endOfTurn}. */
    public void tick(long nowNanos) {
        for (ParkedOpens.Parked one : parked.takeIf(each -> nowNanos - each.sinceNanos() >= settings.parkNanos())) {
            long applied = port.appliedMetadataIndex();
            if (one.open().metadataIndex() <= applied) {
                arrivedOpen(one.stream(), one.fromNode(), one.open(), applied, nowNanos);
            } else {
                String detail = "metadata index " + one.open().metadataIndex()
                        + " has not arrived yet; this node is at index " + applied;
                refuse(one.stream(), one.open(), NackCode.UNKNOWN_EPOCH, detail);
            }
        }
        if (pendingHandshakes > 0) {
            for (InboundStream stream : List.copyOf(streams.values())) {
                if (stream.hello == null && nowNanos - stream.openedNanos >= settings.handshakeTimeoutNanos()) {
                    close(stream, "no Hello arrived within " + settings.handshakeTimeoutNanos() + " ns");
                }
            }
        }
        endOfTurn(nowNanos);
    }

    /** Writes the queued responses. It is called after the events of a turn, and after the replicas have ended their turn. */
    public void endOfTurn(long nowNanos) {
        for (InboundStream stream : withOutput) {
            stream.hasOutput = false;
            if (stream.overflowed()) {
                close(stream, "more than " + settings.answersMax() + " responses were queued in one turn");
            } else {
                stream.write(port);
            }
        }
        withOutput.clear();
    }

    /** Closes every stream. */
    public void stop(String why) {
        closeAll(false, why);
    }

    /** Returns the number of open streams, including those in their handshake. */
    public int streamCount() {
        return streams.size();
    }

    /** Returns the number of Opens that wait for metadata. */
    public int parkedCount() {
        return parked.size();
    }
}
