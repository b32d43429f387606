// SPDX-License-Identifier: Apache-2.0
import java.util.BitSet;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Records which of the numbered records of a run the workers have processed. <i>Thread-safe.</i> */
final class Ledger {
    private static final long STALL_SECONDS = 120;

    private final int records;
    private final BitSet processed = new BitSet();
    private final BitSet confirmed = new BitSet();
    private int count;
    private int repeats;
    private int lostAcks;

    Ledger(int records) {
        this.records = records;
    }

    /** Returns how many different records are processed with this one, or 0 if it was processed before. */
    synchronized int process(int number) {
        if (number < 0 || number >= records) {
            throw new IllegalStateException("record " + number + " was delivered, but only " + records + " were sent");
        }
        if (processed.get(number)) {
            repeats++;
            lostAcks += confirmed.get(number) ? 1 : 0;
            return 0;
        }
        processed.set(number);
        return ++count;
    }

    /** Notes that the system has confirmed the acknowledgement of a record, so it must not be delivered again. */
    synchronized void confirm(int number) {
        confirmed.set(number);
    }

    synchronized boolean isProcessed(int number) {
        return processed.get(number);
    }

    synchronized int count() {
        return count;
    }

    synchronized int repeats() {
        return repeats;
    }

    /** Returns how many deliveries followed a confirmed acknowledgement of their record. */
    synchronized int lostAcks() {
        return lostAcks;
    }

    /** Waits until this many records are processed, and fails if the count stands still for two minutes. */
    void await(int wanted) throws InterruptedException {
        int last = -1;
        long sinceNanos = 0;
        for (int now = count(); now < wanted; now = count()) {
            if (now != last) {
                last = now;
                sinceNanos = System.nanoTime();
            } else if (System.nanoTime() - sinceNanos > TimeUnit.SECONDS.toNanos(STALL_SECONDS)) {
                throw new IllegalStateException(stalled(wanted));
            }
            Thread.sleep(20);
        }
    }

    private synchronized String stalled(int wanted) {
        return String.format(
                Locale.ROOT,
                "only %,d of %,d records were processed, and none for %d s; the first missing one is number %d",
                count,
                wanted,
                STALL_SECONDS,
                processed.nextClearBit(0));
    }
}
