// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** Applies a metadata response to a partition's batches. <i>Confined to the core's thread.</i> */
final class LeaderChanges {
    private final CoreSettings settings;
    private final Outcomes outcomes;
    private final ProducerIdentity identity;
    private final NextDeadline wakeUp;

    LeaderChanges(CoreSettings settings, Outcomes outcomes, ProducerIdentity identity, NextDeadline wakeUp) {
        this.settings = settings;
        this.outcomes = outcomes;
        this.identity = identity;
        this.wakeUp = wakeUp;
    }

    /** Updates the partition's leader, or schedules another metadata request if there is none. */
    void apply(PartitionQueue queue, TopicView view, long now) {
        ErrorDetails error = view.error();
        if (error == null && queue.partition() >= view.partitions().size()) {
            error = Reasons.missingPartition(
                    queue.topic(), queue.partition(), view.partitions().size());
        }
        if (error != null) {
            missing(queue, error, now);
            return;
        }
        queue.missingSinceNanos = PartitionQueue.NEVER;
        TopicView.Leader leader = view.partitions().get(queue.partition());
        if (leader.epoch() < queue.leaderEpoch) {
            // The metadata comes from a lagging node, and is ignored.
            queue.awaitingMetadata = false;
            return;
        }
        if (leader.node() == 0) {
            askAgain(queue, Reasons.noLeader(queue.topic(), queue.partition()), now);
            return;
        }
        if (leader.node() != queue.leader && settings.idempotent()) {
            abandonFlights(queue);
        }
        if (leader.epoch() > queue.leaderEpoch) {
            // The election is over, so the backoff ends.
            queue.retryNow(now);
        }
        queue.leader = leader.node();
        queue.leaderEpoch = leader.epoch();
        queue.awaitingMetadata = false;
    }

    private void missing(PartitionQueue queue, ErrorDetails error, long now) {
        if (queue.missingSinceNanos == PartitionQueue.NEVER) {
            queue.missingSinceNanos = now;
        }
        if (now - queue.missingSinceNanos >= settings.unknownTopicGraceNanos()) {
            outcomes.giveUp(queue, error);
        }
        askAgain(queue, error, now);
    }

    private void askAgain(PartitionQueue queue, ErrorDetails error, long now) {
        queue.awaitingMetadata = true;
        wakeUp.at(queue.backOff(error, now));
    }

    /**
     * Empties a partition of a deleted topic, for which no response is awaited any more. Batches that may be stored in
     * that topic fail, and the others move into the list.
     */
    void leaveOldTopic(PartitionQueue queue, List<Batch> unsent) {
        outcomes.takeOpen(queue);
        for (Batch b : queue.admitted) {
            if (PartitionQueue.isUnknown(b)) {
                outcomes.settleFailed(b, Reasons.recreated(queue.topic()));
            }
        }
        boolean hasWritten = queue.hasReportedSequences();
        for (Batch b :
                Stream.concat(queue.admitted.stream(), queue.waiting.stream()).toList()) {
            if (b.settled) {
                outcomes.report(b);
            } else if (!b.reported) {
                unsent.addAll(b.parts.isEmpty() ? List.of(b) : b.parts);
            }
        }
        queue.dropAdmitted();
        queue.waiting.clear();
        if (identity.transactional() && hasWritten) {
            outcomes.lastFailure = TransactionErrors.topicRecreated(queue.topic());
            identity.spend(queue);
        }
    }

    /** Abandons the attempts at the old leader. The new leader gets the same sequences, and detects duplicates. */
    private void abandonFlights(PartitionQueue queue) {
        for (Iterator<Batch> i = queue.admitted.iterator(); i.hasNext(); ) {
            Batch b = i.next();
            if (b.flight != null) {
                b.flight = null;
                b.outcomeUnknown = true;
                queue.inFlight--;
                if (b.reported) {
                    i.remove();
                    outcomes.spendFor(queue, b);
                }
            }
        }
    }
}
