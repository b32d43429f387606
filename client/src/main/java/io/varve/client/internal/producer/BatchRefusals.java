// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;

/** Decides whether a refused batch is retried or fails. <i>Confined to the core's thread.</i> */
final class BatchRefusals {
    private static final int MAX_EPOCHS_PER_BATCH = 3;

    private final CoreSettings settings;
    private final Outcomes outcomes;
    private final ProducerIdentity identity;
    private final NextDeadline wakeUp;

    BatchRefusals(CoreSettings settings, Outcomes outcomes, ProducerIdentity identity, NextDeadline wakeUp) {
        this.settings = settings;
        this.outcomes = outcomes;
        this.identity = identity;
        this.wakeUp = wakeUp;
    }

    /** Returns whether the partition needs new metadata before the next attempt. */
    boolean decide(PartitionQueue queue, Batch batch, ErrorDetails error, long now) {
        if (batch.isConditional() && Reasons.isFinalForCondition(error, batch.outcomeUnknown)) {
            // T28: no attempt can be stored any more, and no batch was admitted behind it, so its sequence is free.
            batch.outcomeUnknown = false;
            queue.nextSequence = batch.sequence;
            if (batch.parts.isEmpty()) {
                outcomes.settleFailed(batch, error);
            } else {
                JoinedBatches.split(queue, batch, error, outcomes);
            }
            return false;
        }
        queue.lastError = error;
        boolean foreign = Reasons.isForeignEpoch(error);
        if (settings.idempotent() && (foreign || Reasons.isGap(error))) {
            outOfSequence(queue, batch, error, foreign, now);
            return false;
        }
        if (error.retriable()) {
            wakeUp.at(queue.backOff(error, now));
            return Reasons.wantsMetadata(error);
        }
        outcomes.settleFailed(batch, error);
        outcomes.spendFor(queue, batch);
        return false;
    }

    private void outOfSequence(PartitionQueue queue, Batch batch, ErrorDetails error, boolean foreign, long now) {
        if (!foreign && !queue.isFirstUnsettled(batch)) {
            // The leader lacks an earlier batch, so this one is sent again after it.
            wakeUp.at(queue.backOff(error, now));
            return;
        }
        if (foreign) {
            identity.spendId(queue);
        } else {
            identity.spend(queue);
        }
        batch.epochsRefused++;
        // P40: an earlier attempt may still be stored, so under another sequence the batch could be stored twice.
        if (batch.outcomeUnknown || identity.transactional() || batch.epochsRefused > MAX_EPOCHS_PER_BATCH) {
            outcomes.settleFailed(batch, error);
        } else {
            queue.broken = true;
        }
    }
}
