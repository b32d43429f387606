// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The controller's response to an {@link InSyncProposal}. <i>Immutable.</i>
 *
 * @param leaderEpoch the leader epoch of the proposal
 * @param partitionEpoch the partition epoch of the proposal
 */
public record InSyncAnswer(int leaderEpoch, int partitionEpoch, Verdict verdict) {
    /** The outcome of a proposal. No outcome changes the leader's ISR; only new metadata does. */
    public enum Verdict {
        /** The change is committed, and metadata with a higher partition epoch will follow. */
        ACCEPTED,
        /** A member is not eligible for the ISR at the moment. The rejection has increased the partition epoch (P20, P21). */
        INELIGIBLE,
        /** The proposal was rejected for another reason. The rejection has increased the partition epoch. */
        INVALID,
        /** The proposal's epochs are stale, and newer metadata will follow. The proposal stays pending until then (P22). */
        OUTDATED,
        /** The outcome is unknown, for example after a timeout. The leader sends the same proposal again (P22). */
        UNKNOWN
    }
}
