// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the batches that a node's leaders have read or sent for followers, and that these have not acknowledged (P58). A follower holds only
 * what it has not acknowledged, so this bounds its memory too.
 *
 * <p>The budget is divided equally among the peers that use it, and no peer gets more than half, so that a slow peer cannot delay the others.
 * The partitions of a peer wait in arrival order. A peer below its part may always send one more batch, of any size.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PushBudget {
    /** A peer's part is capped, because the peer may be a smaller node. */
    public static final long PEER_BYTES_MAX = 64L << 20;

    private final long limitBytes;
    private final Map<Integer, Peer> peers = new HashMap<>(); // guarded by this, like all state
    private int activePeers;
    private long usedBytes;
    private int waiting;

    public PushBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** @param wake runs under the budget's lock when a refused account may send; it must only enqueue */
    public synchronized Account open(int node, Runnable wake) {
        return new Account(peers.computeIfAbsent(node, any -> new Peer()), wake);
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized long usedBytes() {
        return usedBytes;
    }

    /** Returns how many replication sessions wait for the budget. */
    public synchronized int waiting() {
        return waiting;
    }

    private final class Peer {
        final Set<Account> queue = new LinkedHashSet<>();
        long heldBytes;

        long freeBytes() {
            return Math.max(1, Math.min(PEER_BYTES_MAX, limitBytes / Math.max(2, activePeers))) - heldBytes;
        }

        void add(long bytes) {
            activePeers += Long.signum(heldBytes + bytes) - Long.signum(heldBytes);
            heldBytes += bytes;
            usedBytes += bytes;
        }

        /** Reserves the bytes for an account before it wakes, so that nothing overtakes it. */
        void grant() {
            for (Account first = nextToGrant(); first != null; first = nextToGrant()) {
                first.leaveQueue();
                first.grantedBytes = first.wantedBytes;
                add(first.grantedBytes);
                first.wake.run();
            }
        }

        private @Nullable Account nextToGrant() {
            return queue.isEmpty() || freeBytes() <= 0 ? null : queue.iterator().next();
        }
    }

    /** What one partition holds for one follower. */
    public final class Account {
        private final Peer peer;
        private final Runnable wake;
        private long heldBytes;
        private long grantedBytes;
        private long wantedBytes;

        private Account(Peer peer, Runnable wake) {
            this.peer = peer;
            this.wake = wake;
        }

        /**
         * Takes credit for up to {@code maxBytes}, and returns how much. The caller then corrects it with {@link #hold}.
         *
         * @return at least {@code minBytes}, or 0 if the account waits and will be woken
         */
        public long acquire(long minBytes, long maxBytes) {
            synchronized (PushBudget.this) {
                if (grantedBytes == 0 && (!peer.queue.isEmpty() || peer.freeBytes() <= 0)) {
                    wantedBytes = minBytes;
                    waiting += peer.queue.add(this) ? 1 : 0;
                    peer.grant(); // Its part may have grown because another peer became idle.
                    return 0;
                }
                long bytes = Math.max(minBytes, Math.min(maxBytes, grantedBytes + peer.freeBytes()));
                peer.add(bytes - grantedBytes);
                heldBytes += bytes;
                grantedBytes = 0;
                return bytes;
            }
        }

        /**
         * Sets what the account holds.
         *
         * @param keepsWaiting false gives up its place in the queue, and credit that was granted but not acquired
         */
        public void hold(long bytes, boolean keepsWaiting) {
            synchronized (PushBudget.this) {
                if (!keepsWaiting) {
                    leaveQueue();
                    peer.add(-grantedBytes);
                    grantedBytes = 0;
                }
                peer.add(bytes - heldBytes);
                heldBytes = bytes;
                peer.grant();
            }
        }

        private void leaveQueue() {
            if (!peer.queue.isEmpty() && peer.queue.remove(this)) {
                waiting--;
            }
        }
    }
}
