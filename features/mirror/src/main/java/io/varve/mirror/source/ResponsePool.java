// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Bounds the heap that the responses of all links of a node take (X25). Claims are granted in order, so small responses cannot starve a large one. A
 * response whose claim waits stays in the socket. <i>Thread-safe.</i>
 */
final class ResponsePool {
    private final int capacityBytes;
    private final Queue<Claim> waiting = new ArrayDeque<>();
    private long usedBytes;

    ResponsePool(int capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    /** A request for memory. */
    final class Claim {
        private final int bytes;
        private final Runnable onGranted;
        private volatile boolean granted; // volatile: set by the thread that releases another claim
        private boolean released;

        private Claim(int bytes, Runnable onGranted) {
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        boolean isGranted() {
            return granted;
        }

        /** Returns the memory, or stops waiting for it. Further calls do nothing. */
        void release() {
            synchronized (ResponsePool.this) {
                if (released) {
                    return;
                }
                released = true;
                if (granted) {
                    usedBytes -= bytes;
                } else {
                    waiting.remove(this);
                }
                for (Claim next = waiting.peek(); next != null && tryGrant(next); next = waiting.peek()) {
                    waiting.remove();
                    next.onGranted.run();
                }
            }
        }
    }

    int capacityBytes() {
        return capacityBytes;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    synchronized int waitingClaims() {
        return waiting.size();
    }

    /** @param onGranted runs on any thread, and only if the claim had to wait. It must not block. */
    synchronized Claim claim(int bytes, Runnable onGranted) {
        if (bytes > capacityBytes) {
            throw new IllegalArgumentException("a claim of " + bytes + " bytes exceeds the pool of " + capacityBytes);
        }
        var claim = new Claim(bytes, onGranted);
        if (!waiting.isEmpty() || !tryGrant(claim)) {
            waiting.add(claim);
        }
        return claim;
    }

    private boolean tryGrant(Claim claim) {
        if (usedBytes + claim.bytes > capacityBytes) {
            return false;
        }
        usedBytes += claim.bytes;
        claim.granted = true;
        return true;
    }
}
