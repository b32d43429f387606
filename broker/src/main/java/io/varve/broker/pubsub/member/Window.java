// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

/**
 * Decides how many records a caller may hold without acknowledging them, and how many a response has (P72). A delivered record cannot be taken back, so
 * a caller should hold little more than it is about to process: its partitions then move quickly, and it acknowledges often.
 *
 * <ul>
 *   <li>A caller that acknowledges each response in turn gets about two seconds of work.
 *   <li>A caller that skips responses or changes their order works on several at once or acknowledges periodically. Its rate is then limited by the
 *       window, so it gets about 30 seconds of work.
 *   <li>A silent caller is either slow or waiting for more records. The window opens for the latter, in responses of one record for the former.
 * </ul>
 *
 * <p>A handler that suddenly becomes slow must still finish a response within the timeout, so responses are only as large as throughput requires.
 */
final class Window {
    /** The caller has the next record when it finishes one. */
    private static final int RECORDS_MIN = 2;

    private static final int READ_MILLIS = 500;
    private static final int RESPONSE_MILLIS = 5;
    private static final int RESPONSE_RECORDS_MAX = 50;
    private static final int SEQUENTIAL_PERIOD_MILLIS = 1_000;
    private static final int OVERLAPPING_PERIOD_MILLIS = 15_000;
    private static final int SILENCE_MAX_MILLIS = 25_000;

    private final MemberSettings settings;
    private boolean overlaps;
    private boolean isOpen;

    /** The number of acknowledged records, which decays by a factor of e in each period. Time passes only while the caller holds records. */
    private double recent;

    private long busySinceMillis;

    /** The number of the newest response that is known to be acknowledged. */
    private long newestAcknowledged;

    Window(MemberSettings settings) {
        this.settings = settings;
    }

    /** Returns the most records that may be unacknowledged now. */
    int size() {
        return settings.isWindowFixed() || isOpen
                ? settings.unackedMax()
                : (int) Math.min(settings.unackedMax(), Math.max(RECORDS_MIN, 2 * recent));
    }

    /** Returns the least room for which a read is worthwhile. */
    int recordsPerRead() {
        return recordsFor(READ_MILLIS, settings.recordsPerReadMax());
    }

    int recordsPerResponse() {
        return settings.acksProgress() ? recordsPerRead() : recordsFor(RESPONSE_MILLIS, RESPONSE_RECORDS_MAX);
    }

    private int recordsFor(int workMillis, int max) {
        if (settings.isWindowFixed()) {
            return settings.recordsPerReadMax();
        }
        double records = isOpen ? 1 : recent * workMillis / periodMillis();
        return (int) Math.max(1, Math.min(max, records));
    }

    private int periodMillis() {
        return overlaps ? OVERLAPPING_PERIOD_MILLIS : SEQUENTIAL_PERIOD_MILLIS;
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Returns whether opening would make room for a good part of the full window. */
    boolean canOpen(int unacked) {
        return size() < settings.unackedMax() && settings.unackedMax() - unacked >= settings.recordsPerReadMax();
    }

    /** Returns the time without an acknowledgement after which the window opens. */
    long silenceMillis() {
        return Math.min(SILENCE_MAX_MILLIS, settings.ackTimeoutMillis() / 2);
    }

    /** Allows the full window until the next acknowledgement. */
    void open() {
        isOpen = true;
    }

    /** Notes that the caller has received records while it held none. */
    void becameBusy(long nowMillis) {
        busySinceMillis = nowMillis;
    }

    /**
     * Notes that one of the sampled responses is acknowledged.
     *
     * @param isSkipped whether the acknowledgement also covers records of a later response
     */
    void responseAcknowledged(long number, boolean isSkipped) {
        overlaps |= isSkipped || number < newestAcknowledged;
        newestAcknowledged = number;
    }

    /** @param records 0 if gaps in the offsets hide the number, in which case a later acknowledgement includes them */
    void acknowledged(int records, long nowMillis) {
        isOpen = false;
        if (records == 0) {
            return;
        }
        double periods = (double) (nowMillis - busySinceMillis) / periodMillis();
        double kept = StrictMath.exp(-periods);
        // A sequential caller has processed the records evenly since its previous acknowledgement, so the earlier ones
        // have already decayed.
        double weight = overlaps || periods == 0 ? 1 : (1 - kept) / periods;
        recent = recent * kept + Math.max(1, records * weight);
        busySinceMillis = nowMillis;
    }
}
