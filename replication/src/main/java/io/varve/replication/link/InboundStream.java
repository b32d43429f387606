// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One stream that a peer has opened, with the responses that are written to it at the end of the turn. <i>Confined</i> to the loop of its
 * {@link PeerInbox}, which other loops reach through {@link PeerInbox#answer}.
 */
final class InboundStream implements PeerReplies {
    private static final int ANSWERS_PER_FRAME = 1024;

    final PeerInbox inbox;
    final long inboundId;
    final long openedNanos;
    PeerFrame.@Nullable Hello hello; // null until the handshake is complete
    boolean hasOutput;
    private final int answersMax;
    // The index of each partition's newest queued Ack.
    private final Map<LogId, Integer> acks = new LinkedHashMap<>();
    private List<ReplicaMessage.ToLeader> answers = new ArrayList<>();
    private PeerFrame.@Nullable PulseAnswer heartbeat;
    private PeerFrame.@Nullable PulseAnswer lastHeartbeat;
    private boolean open = true;
    private boolean overflowed;

    InboundStream(PeerInbox inbox, long inboundId, long openedNanos, int answersMax) {
        this.inbox = inbox;
        this.inboundId = inboundId;
        this.openedNanos = openedNanos;
        this.answersMax = answersMax;
    }

    /** Queues a response. An Ack is cumulative, so it replaces an earlier one of its session. All other responses keep their order. */
    @Override
    public void reply(ReplicaMessage.ToLeader message) {
        if (!open) {
            return;
        }
        inbox.markHasOutput(this);
        if (message instanceof ReplicaMessage.Ack ack) {
            Integer index = acks.get(ack.partition());
            if (index != null && answers.get(index).session() == ack.session()) {
                answers.set(index, ack);
                return;
            }
        }
        if (answers.size() >= answersMax) {
            overflowed = true;
            return;
        }
        if (message instanceof ReplicaMessage.Ack ack) {
            acks.put(ack.partition(), answers.size());
        }
        answers.add(message);
    }

    /** Queues the response to a heartbeat. One response covers all heartbeats of a turn. */
    void heartbeat(long sentNanos) {
        lastHeartbeat = new PeerFrame.PulseAnswer(sentNanos);
        repeatHeartbeat();
    }

    /** Queues the response to the latest heartbeat again. */
    void repeatHeartbeat() {
        heartbeat = lastHeartbeat;
        inbox.markHasOutput(this);
    }

    void write(InboxPort port) {
        if (heartbeat != null) {
            port.write(inboundId, heartbeat);
            heartbeat = null;
        }
        for (int from = 0; from < answers.size(); from += ANSWERS_PER_FRAME) {
            int to = Math.min(answers.size(), from + ANSWERS_PER_FRAME);
            port.write(inboundId, new PeerFrame.Messages(answers.subList(from, to)));
        }
        if (!answers.isEmpty()) {
            answers = new ArrayList<>();
            acks.clear();
        }
    }

    /** Returns whether a response was dropped. The stream must then be closed, or its leader could wait forever. */
    boolean overflowed() {
        return overflowed;
    }

    void close() {
        open = false;
        answers = new ArrayList<>();
        acks.clear();
        heartbeat = null;
    }
}
