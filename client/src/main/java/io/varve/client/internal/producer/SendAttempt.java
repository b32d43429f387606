// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.UUID;

/** One attempt to send a batch. The connection must end it exactly once, with a result or as lost. */
public final class SendAttempt {
    final PartitionQueue queue;
    final NodeLink link;
    final long sentNanos;

    private final Batch batch;
    private final UUID topicId;
    private final int leaderEpoch;

    SendAttempt(PartitionQueue queue, NodeLink link, Batch batch, UUID topicId, long sentNanos) {
        this.queue = queue;
        this.batch = batch;
        this.topicId = topicId;
        this.link = link;
        this.leaderEpoch = queue.leaderEpoch;
        this.sentNanos = sentNanos;
    }

    public Batch batch() {
        return batch;
    }

    public UUID topicId() {
        return topicId;
    }

    public int partition() {
        return queue.partition();
    }

    /** Returns the leader epoch at the time of sending, or 0 for none. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the shortest time that the node has recently needed to store a batch. */
    public long roundTripNanos() {
        return link.roundTripNanos;
    }

    void end() {
        link.removePending(this);
        link.unanswered--;
        batch.openFlights--;
        if (batch.round != null) {
            batch.round.answered();
            batch.round = null;
        }
    }
}
