// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the messages, responses and proposals of a loop's partitions, and passes them on in batches at the end of the turn.
 * <i>Confined to the partition loop.</i>
 */
final class LoopOutbox {
    private final int loop;
    private final Map<Integer, List<PeerPort.Outgoing>> messages = new LinkedHashMap<>();
    private PeerPort port = PeerPort.NONE;
    private List<PeerPort.Answer> answers = new ArrayList<>();
    private List<PeerPort.Proposal> proposals = new ArrayList<>();
    private boolean holdsMessages;

    LoopOutbox(int loop) {
        this.loop = loop;
    }

    /** Sets the port, which must be the same for all partitions of the loop. */
    void connect(PeerPort to) {
        if (port != PeerPort.NONE && port != to) {
            throw new InvariantException("a partition loop has partitions of two nodes");
        }
        port = to;
    }

    void send(int node, PeerStream stream, ReplicaMessage.ToFollower message) {
        holdsMessages = true;
        List<PeerPort.Outgoing> forNode = messages.get(node);
        if (forNode == null) {
            forNode = new ArrayList<>();
            messages.put(node, forNode);
        }
        forNode.add(new PeerPort.Outgoing(stream, message));
    }

    void answer(PeerReplies to, ReplicaMessage.ToLeader message) {
        answers.add(new PeerPort.Answer(to, message));
    }

    void propose(Partition partition, InSyncProposal proposal) {
        proposals.add(new PeerPort.Proposal(partition, proposal));
    }

    /** Passes on everything that the turn has collected. */
    void flush() {
        if (holdsMessages) {
            holdsMessages = false;
            for (Map.Entry<Integer, List<PeerPort.Outgoing>> each : messages.entrySet()) {
                port.send(each.getKey(), loop, each.getValue());
            }
            messages.clear();
        }
        if (!answers.isEmpty()) {
            List<PeerPort.Answer> turn = answers;
            answers = new ArrayList<>();
            port.answer(turn);
        }
        if (!proposals.isEmpty()) {
            List<PeerPort.Proposal> turn = proposals;
            proposals = new ArrayList<>();
            port.propose(turn);
        }
    }
}
