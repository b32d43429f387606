// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.LogId;
import java.util.List;

/**
 * Carries the messages of a node's partitions to other nodes. A partition loop calls it at the end of a turn with all
 * the messages of that turn, so an implementation must only enqueue work. The implementation takes ownership of the
 * lists. <i>Thread-safe.</i>
 */
public interface PeerPort {
    /** Discards every message, for a node without peers. */
    PeerPort NONE = new PeerPort() {
        @Override
        public void send(int node, int loop, List<Outgoing> messages) {
            messages.forEach(Outgoing::release);
        }

        @Override
        public void answer(List<Answer> answers) {}

        @Override
        public void propose(List<Proposal> proposals) {}

        @Override
        public void metadataWanted(LogId partition, int leaderEpoch) {}
    };

    /** A message to a follower, and the stream that carries its session. */
    record Outgoing(PeerStream stream, ReplicaMessage.ToFollower message) {
        /** Releases the message's buffers. */
        public void release() {
            if (message instanceof ReplicaMessage.Append append) {
                append.release();
            }
        }
    }

    /** A response to a leader, and its destination. */
    record Answer(PeerReplies to, ReplicaMessage.ToLeader message) {
        /** Delivers the response. Call it only on the loop to which the destination is confined. */
        public void deliver() {
            to.reply(message);
        }
    }

    /**
     * An ISR change and the partition that proposed it. The result, if one arrives, goes to
     * {@link Partition#onProposalAnswered}.
     */
    record Proposal(Partition partition, InSyncProposal proposal) {}

    /** Sends messages to one node, in order, on the link of the partition loop with this index. Takes ownership of the chunks of appends. */
    void send(int node, int loop, List<Outgoing> messages);

    /** Passes responses to their inboxes, in order. */
    void answer(List<Answer> answers);

    /** Sends ISR changes to the controller. */
    void propose(List<Proposal> proposals);

    /** Signals that another node knows this leader epoch, or newer metadata for it, and this node does not yet (P2). */
    void metadataWanted(LogId partition, int leaderEpoch);
}
