// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.NodeRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which streams a node accepts: those from the nodes of its own cluster, and only from the newest incarnation that it knows of,
 * through the metadata or an earlier Hello. <i>Confined</i> to its {@link PeerInbox}.
 */
final class PeerHandshake {
    private final NodeIdentity self;
    // The open, accepted streams of each node, oldest first.
    private final Map<Integer, List<InboundStream>> peers = new LinkedHashMap<>();
    private @Nullable NodeRegistry members;
    private long ownBrokerEpoch = -1;

    PeerHandshake(NodeIdentity self) {
        this.self = self;
    }

    void registered(long brokerEpoch) {
        ownBrokerEpoch = brokerEpoch;
    }

    long ownBrokerEpoch() {
        return ownBrokerEpoch;
    }

    void membersChanged(NodeRegistry now) {
        members = now;
    }

    /** Returns the response to a Hello, without changing any state. */
    PeerFrame.HelloAnswer validate(PeerFrame.Hello hello) {
        int version = self.versions().common(hello.versions());
        if (!hello.clusterId().equals(self.clusterId())) {
            return refuse(HelloVerdict.OTHER_CLUSTER, "this node belongs to cluster " + self.clusterId());
        }
        if (hello.target().nodeId() != self.nodeId() || hello.nodeId() == self.nodeId()) {
            return refuse(
                    HelloVerdict.OTHER_NODE,
                    "this is node " + self.nodeId() + ", not " + hello.target().nodeId());
        }
        if (version == 0) {
            return refuse(
                    HelloVerdict.OTHER_VERSION,
                    "this node supports protocol versions " + self.versions() + ", but the caller supports "
                            + hello.versions());
        }
        // The caller expects another incarnation of this node, whose sessions must not continue here (P7).
        if (ownBrokerEpoch < 0 || hello.target().brokerEpoch() != ownBrokerEpoch) {
            return refuse(
                    HelloVerdict.OTHER_INCARNATION,
                    "this node's node epoch is " + ownBrokerEpoch + ", not "
                            + hello.target().brokerEpoch());
        }
        String staleReason = staleReason(hello);
        if (staleReason != null) {
            return refuse(HelloVerdict.STALE_CALLER, staleReason);
        }
        return new PeerFrame.HelloAnswer(HelloVerdict.ACCEPTED, "", ownBrokerEpoch, self.incarnation(), version);
    }

    private PeerFrame.HelloAnswer refuse(HelloVerdict verdict, String detail) {
        return new PeerFrame.HelloAnswer(verdict, detail, ownBrokerEpoch, self.incarnation(), 0);
    }

    private @Nullable String staleReason(PeerFrame.Hello hello) {
        long known = members == null ? -1 : members.brokerEpoch(hello.nodeId()).orElse(-1);
        if (hello.brokerEpoch() < known) {
            return "node " + hello.nodeId() + " is registered with node epoch " + known + ", not "
                    + hello.brokerEpoch();
        }
        for (InboundStream other : streams(hello.nodeId())) {
            PeerFrame.Hello otherHello = hello(other);
            boolean older = hello.brokerEpoch() < otherHello.brokerEpoch();
            boolean another = hello.brokerEpoch() == otherHello.brokerEpoch()
                    && !hello.incarnation().equals(otherHello.incarnation());
            boolean late = hello.incarnation().equals(otherHello.incarnation())
                    && hello.kind() == otherHello.kind()
                    && hello.streamId() <= otherHello.streamId();
            if (older || another || late) {
                return "a newer stream is open: stream " + otherHello.streamId() + " of incarnation "
                        + otherHello.incarnation() + " with node epoch " + otherHello.brokerEpoch();
            }
        }
        return null;
    }

    /**
     * Adds a stream whose Hello was accepted, and returns the streams that must be closed: those of older incarnations, and the oldest ones
     * if there are too many of its kind. Other streams of the same incarnation stay open, because sessions filter their late messages.
     */
    List<InboundStream> add(InboundStream stream, int perKindMax) {
        PeerFrame.Hello hello = hello(stream);
        List<InboundStream> toClose = new ArrayList<>();
        List<InboundStream> sameKind = new ArrayList<>();
        for (InboundStream other : streams(hello.nodeId())) {
            PeerFrame.Hello otherHello = hello(other);
            if (otherHello.brokerEpoch() != hello.brokerEpoch()) {
                toClose.add(other);
            } else if (otherHello.kind() == hello.kind()) {
                sameKind.add(other);
            }
        }
        toClose.addAll(sameKind.subList(0, Math.max(0, sameKind.size() + 1 - perKindMax)));
        peers.computeIfAbsent(hello.nodeId(), any -> new ArrayList<>()).add(stream);
        return toClose;
    }

    void remove(InboundStream stream) {
        if (stream.hello != null) {
            List<InboundStream> streams = streams(stream.hello.nodeId());
            if (streams.remove(stream) && streams.isEmpty()) {
                peers.remove(stream.hello.nodeId());
            }
        }
    }

    private List<InboundStream> streams(int nodeId) {
        List<InboundStream> streams = peers.get(nodeId);
        return streams == null ? new ArrayList<>() : streams;
    }

    private static PeerFrame.Hello hello(InboundStream stream) {
        if (stream.hello == null) {
            throw new IllegalStateException("stream " + stream.inboundId + " has not completed its handshake");
        }
        return stream.hello;
    }
}
