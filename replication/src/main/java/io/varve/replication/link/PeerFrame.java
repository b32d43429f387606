// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.List;
import java.util.UUID;

/**
 * A frame on a stream between two nodes. <i>Immutable</i>, except for the chunks of its messages: the receiver of a frame takes ownership
 * of one reference of each.
 */
public sealed interface PeerFrame {
    /** Releases the frame's chunks. */
    default void release() {}

    /**
     * The first frame of every stream, sent by the node that connects.
     *
     * @param brokerEpoch the sender's node epoch, which belongs to {@code incarnation}
     * @param streamId increases with every connection attempt of that incarnation and link
     * @param link the number of the sender's link to the target
     * @param target the node that the sender expects at the other end
     */
    record Hello(
            UUID clusterId,
            int nodeId,
            long brokerEpoch,
            UUID incarnation,
            ProtocolRange versions,
            long streamId,
            int link,
            PeerStream kind,
            Target target)
            implements PeerFrame {}

    /** One incarnation of a node, according to the metadata. */
    record Target(int nodeId, long brokerEpoch) {}

    /**
     * The response to {@link Hello}. A rejected stream is closed after it.
     *
     * @param detail a readable reason for a rejection, or empty
     * @param brokerEpoch the node epoch of the responding node, or -1 if it has none yet
     * @param version the protocol version that both ends use from now on, or 0 for a rejection
     * @param linksMax how many links the responding node has room for
     */
    record HelloAnswer(
            HelloVerdict verdict, String detail, long brokerEpoch, UUID incarnation, int version, int linksMax)
            implements PeerFrame {
        public boolean accepted() {
            return verdict == HelloVerdict.ACCEPTED;
        }
    }

    /** Messages of several partitions, in the order in which they must be handled. They are all for followers or all for leaders. */
    record Messages(List<? extends ReplicaMessage> messages) implements PeerFrame {
        public Messages {
            messages = List.copyOf(messages);
        }

        @Override
        public void release() {
            for (ReplicaMessage message : messages) {
                if (message instanceof ReplicaMessage.Append append) {
                    append.release();
                }
            }
        }
    }

    /**
     * A heartbeat. On the control stream, it also carries the high watermarks that have moved since the last one.
     *
     * @param sentNanos the sender's clock, which the receiver only echoes
     * @param paddingBytes makes the frame larger on the wire; the receiver ignores it
     */
    record Pulse(long sentNanos, List<ReplicaMessage.Commit> commits, int paddingBytes) implements PeerFrame {
        public Pulse {
            commits = List.copyOf(commits);
        }

        public Pulse(long sentNanos, List<ReplicaMessage.Commit> commits) {
            this(sentNanos, commits, 0);
        }
    }

    /** The response to the {@link Pulse} with this time, and to all earlier ones. */
    record PulseAnswer(long sentNanos) implements PeerFrame {}
}
