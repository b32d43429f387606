// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.NodeRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Decides which streams a node accepts: those from the nodes of its own cluster, and only from the newest incarnation that it knows of,
 * through the metadata or an earlier Hello. <i>Confined</i> to its {@link PeerInbox}.
 */
final class PeerHandshake {
    private final NodeIdentity self;
    private final InboxSettings settings;
    private final AcceptedStreams accepted;
    private @Nullable NodeRegistry members;
    private long ownBrokerEpoch = -1;

    PeerHandshake(NodeIdentity self, InboxSettings settings, AcceptedStreams accepted) {
        this.self = self;
        this.settings = settings;
        this.accepted = accepted;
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

    /** Returns the response to a Hello. An accepted stream counts as open until it is {@link #remove}d. */
    PeerFrame.HelloAnswer answer(InboundStream stream, PeerFrame.Hello hello) {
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
        String staleReason = admit(stream, hello);
        if (staleReason != null) {
            return refuse(HelloVerdict.STALE_CALLER, staleReason);
        }
        return new PeerFrame.HelloAnswer(
                HelloVerdict.ACCEPTED, "", ownBrokerEpoch, self.incarnation(), version, settings.linksMax());
    }

    private PeerFrame.HelloAnswer refuse(HelloVerdict verdict, String detail) {
        return new PeerFrame.HelloAnswer(verdict, detail, ownBrokerEpoch, self.incarnation(), 0, 1);
    }

    /** Returns why the caller is outdated, or adds its stream and returns null. */
    private @Nullable String admit(InboundStream stream, PeerFrame.Hello hello) {
        long known = members == null ? -1 : members.brokerEpoch(hello.nodeId()).orElse(-1);
        if (hello.brokerEpoch() < known) {
            return "node " + hello.nodeId() + " is registered with node epoch " + known + ", not "
                    + hello.brokerEpoch();
        }
        return accepted.add(stream, hello, settings.streamsPerPeerMax());
    }

    void remove(InboundStream stream) {
        if (stream.hello != null) {
            accepted.remove(stream, stream.hello.nodeId());
        }
    }
}
