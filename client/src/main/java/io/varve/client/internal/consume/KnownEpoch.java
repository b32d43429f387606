// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

/**
 * Chooses the current leader epoch that the subscriptions of one position state (P32). A committed offset can have a higher epoch than
 * the client's metadata. Stating that epoch makes a deposed leader refuse, instead of reporting a truncation of records that it never had.
 *
 * <p>The partition may also never reach that epoch, if the offset came from another topic or cluster. A leader that keeps refusing is
 * therefore asked in its own epoch. If it is deposed, it has lost its lease by then, and still refuses (I12).
 * <i>Confined to the consumer's thread.</i>
 */
final class KnownEpoch {
    private int positionEpoch;
    private int metadataEpoch;
    private boolean wasRefused;
    private long firstRefusalNanos;
    private boolean isForeign;

    /** @param positionEpoch 0 for none */
    KnownEpoch(int positionEpoch) {
        this.positionEpoch = positionEpoch;
    }

    /** Returns the epoch for a new subscription. */
    int choose(int epochOfMetadata) {
        if (epochOfMetadata != metadataEpoch) { // This leader may be deposed too, and gets the whole wait.
            metadataEpoch = epochOfMetadata;
            wasRefused = false;
            isForeign = false;
        }
        return isForeign ? metadataEpoch : Math.max(metadataEpoch, positionEpoch);
    }

    /** Notes that the leader does not know the chosen epoch. */
    void refused(long nowNanos, long waitNanos) {
        if (wasRefused) {
            isForeign = nowNanos - firstRefusalNanos >= waitNanos;
        } else {
            wasRefused = true;
            firstRefusalNanos = nowNanos;
        }
    }

    /** Notes that a node serves the position, so that a foreign epoch does not delay the consumer at the next leader again. */
    void accepted() {
        if (isForeign) {
            positionEpoch = 0;
        }
        wasRefused = false;
    }
}
