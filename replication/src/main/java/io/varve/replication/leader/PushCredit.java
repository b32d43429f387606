// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.NodePush;
import io.varve.replication.port.PushBudget;
import org.jspecify.annotations.Nullable;

/**
 * One replication session's credit from the node's push budgets (P58). It takes the budget's lock only when something has changed.
 * <i>Confined to the partition loop.</i>
 */
final class PushCredit {
    private final LedEpoch epoch;
    private final int node;
    private PushBudget.@Nullable Account account; // Most partitions of a large node are idle, and need none.
    private boolean isLive;
    private long heldBytes;
    private boolean isQueued;
    private boolean wasRefused; // since the last settlement

    PushCredit(LedEpoch epoch, int node) {
        this.epoch = epoch;
        this.node = node;
    }

    /** Returns at least {@code minBytes}, or 0 if the replica will get an event when it should ask again. */
    long acquire(boolean live, long minBytes, long maxBytes) {
        if (account == null || live != isLive) {
            if (account != null) {
                account.hold(0, false);
            }
            NodePush shared = epoch.port.push();
            account = (live ? shared.live() : shared.catchUp()).open(node, () -> epoch.port.creditGranted());
            account.hold(heldBytes, false);
            isLive = live;
        }
        long bytes = account.acquire(minBytes, maxBytes);
        heldBytes += bytes;
        wasRefused = bytes == 0;
        isQueued = wasRefused;
        return bytes;
    }

    /** Keeps {@code bytes} and returns the rest. The session stays in the queue only if its latest request, since the last call, was refused. */
    void settle(long bytes) {
        if (account != null && (bytes != heldBytes || isQueued != wasRefused)) {
            account.hold(bytes, wasRefused);
        }
        heldBytes = bytes;
        isQueued = wasRefused;
        wasRefused = false;
    }

    boolean isWaiting() {
        return isQueued;
    }
}
