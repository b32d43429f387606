// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.Iterator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
        UUID id = view.id();
        ErrorDetails error = view.error();
        if (error == null && queue.partition() >= view.partitions().size()) {
            error = Reasons.missingPartition(
                    queue.topic(), queue.partition(), view.partitions().size());
        }
        if (error != null || id == null) {
            missing(queue, error, now);
            return;
        }
        queue.missingSinceNanos = PartitionQueue.NEVER;
        TopicView.Leader leader = view.partitions().get(queue.partition());
        if (queue.topicId != null && !id.equals(queue.topicId)) {
            if (queue.inFlight > 0) {
                // The batches that are in flight to the old topic must end first.
                askAgain(queue, null, now);
                return;
            }
            leaveOldTopic(queue);
        }
        queue.topicId = id;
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

    private void missing(PartitionQueue queue, @Nullable ErrorDetails error, long now) {
        if (queue.missingSinceNanos == PartitionQueue.NEVER) {
            queue.missingSinceNanos = now;
        }
        if (error != null && now - queue.missingSinceNanos >= settings.unknownTopicGraceNanos()) {
            outcomes.giveUp(queue, error);
        }
        askAgain(queue, error, now);
    }

    private void askAgain(PartitionQueue queue, @Nullable ErrorDetails error, long now) {
        queue.awaitingMetadata = true;
        wakeUp.at(queue.backOff(error, now));
    }

    /** Handles a recreated topic: batches that may be stored in the old topic fail, and the others go to the new one. */
    private void leaveOldTopic(PartitionQueue queue) {
        outcomes.giveUpUnknown(queue);
        outcomes.deliver(queue);
        queue.leaderEpoch = 0;
        if (identity.transactional()) {
            if (queue.nextSequence > 0) {
                outcomes.lastFailure = TransactionErrors.topicRecreated(queue.topic());
                queue.broken = true;
                identity.spend(queue);
            }
        } else if (settings.idempotent()) {
            // A new epoch ensures that the old topic, if stale metadata leads back to it, sees no false duplicates.
            queue.broken = true;
            identity.spend(queue);
        } else {
            queue.unadmit();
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
