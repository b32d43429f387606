// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.proto.v1.WorkCredit;
import io.varve.proto.v1.WorkRequest;
import java.util.List;

/**
 * Decides how many records the leaders may send.
 *
 * <p>The worker aims to hold or expect as many records as the application waits for, plus as many as it has finished
 * quickly in the last period. A fast worker thus doubles its credit with each round trip, and a slow one asks only for
 * what it can start.
 *
 * <p>Leaders that are sending records share that number, in turn if it is too small to divide. A leader that leaves its
 * credit unused keeps a share, so that it can send a new record at once, but that share does not count against the
 * others.
 */
final class Credits {
    static final long PERIOD_NANOS = 200_000_000;
    private static final long QUICK_NANOS = PERIOD_NANOS / 2;
    private static final long IDLE_NANOS = 20_000_000;

    /** Demand pauses briefly between two records, which is not worth two messages. */
    private static final long WITHDRAW_NANOS = 20_000_000;

    private final WorkerSettings settings;
    private final WorkerPort port;
    private final List<Link> links;
    private long bytesPerRecord = 16 << 10;
    private long periodEndNanos;
    private int finishedNow;
    private int finishedBefore;
    private int turn;

    Credits(WorkerSettings settings, WorkerPort port, List<Link> links) {
        this.settings = settings;
        this.port = port;
        this.links = links;
    }

    void granted(Link link, int records, int sizeBytes, long now) {
        link.credit -= records;
        link.isIdle = false;
        link.unusedSinceNanos = now;
        // The estimate rises at once and falls gradually, because too much credit costs memory.
        long latest = Math.max(1, sizeBytes / Math.max(records, 1));
        bytesPerRecord = Math.max(latest, (bytesPerRecord + latest) / 2);
    }

    void finished(Job job, long now) {
        if (settings.prefetchRecords() > 0 && now - job.startedNanos < QUICK_NANOS) {
            roll(now);
            finishedNow++;
        }
    }

    private void roll(long now) {
        if (now >= periodEndNanos) {
            finishedBefore = now < periodEndNanos + PERIOD_NANOS ? finishedNow : 0;
            finishedNow = 0;
            periodEndNanos = now + PERIOD_NANOS;
        }
    }

    /** Returns how many records to request before the application waits for them. */
    int ahead(long now) {
        roll(now);
        return Math.min(settings.prefetchRecords(), Math.max(finishedNow, finishedBefore));
    }

    /**
     * Adds and withdraws credit, and returns when to call again.
     *
     * @param wanted the number of records to hold or expect
     * @param held the number of unstarted records
     */
    long update(long wanted, int held, long heldBytes, long now) {
        int target = (int) Math.min(wanted, Math.max(1, Math.min(settings.prefetchBytes() / bytesPerRecord, 1 << 20)));
        int room = heldBytes >= settings.prefetchBytes() ? 0 : target - held;
        int attached = 0;
        int sending = 0;
        int free = room;
        for (int i = 0; i < links.size(); i++) {
            Link link = links.get(i);
            link.isIdle |= link.credit > 0 && now - link.unusedSinceNanos >= IDLE_NANOS;
            if (link.attached > 0) {
                attached++;
                sending += link.isIdle ? 0 : 1;
                free -= link.isIdle ? 0 : Math.max(link.credit, 0);
            }
        }
        long wake = finishedNow + finishedBefore > 0 ? periodEndNanos : WorkerCore.NEVER;
        int first = turn;
        for (int i = 0; i < links.size(); i++) {
            int position = (first + i) % links.size();
            Link link = links.get(position);
            int share = link.attached == 0 ? 0 : ceilDiv(target, link.isIdle ? attached : sending);
            int unused = Math.max(link.credit, 0);
            int more = Math.min(share - unused, link.isIdle ? room - unused : free);
            // Small additions wait, unless the application would run out of records.
            if (more > 0 && (2 * more >= share || (unused == 0 && held == 0))) {
                link.unusedSinceNanos = unused == 0 ? now : link.unusedSinceNanos;
                set(link, unused + more);
                if (!link.isIdle) {
                    free -= more;
                    turn = position + 1;
                }
            }
            wake = Math.min(wake, withdraw(link, share, now));
            if (!link.isIdle && link.credit > 0) {
                wake = Math.min(wake, link.unusedSinceNanos + IDLE_NANOS);
            }
        }
        return wake;
    }

    private long withdraw(Link link, int share, long now) {
        if (link.credit <= 2 * share) {
            link.withdrawAtNanos = WorkerCore.NEVER;
        } else if (now >= link.withdrawAtNanos) {
            link.withdrawAtNanos = WorkerCore.NEVER;
            set(link, share);
        } else {
            link.withdrawAtNanos = Math.min(link.withdrawAtNanos, now + WITHDRAW_NANOS);
        }
        return link.withdrawAtNanos;
    }

    /** Withdraws all credit at once. */
    void withdrawAll() {
        for (Link link : links) {
            if (link.credit > 0) {
                set(link, 0);
            }
        }
    }

    private void set(Link link, int credit) {
        WorkCredit.Builder change = WorkCredit.newBuilder().setRecords(credit - link.credit);
        link.credit = credit;
        port.send(link.stream, WorkRequest.newBuilder().setCredit(change).build());
    }

    private static int ceilDiv(int dividend, int divisor) {
        return (dividend + divisor - 1) / divisor;
    }
}
