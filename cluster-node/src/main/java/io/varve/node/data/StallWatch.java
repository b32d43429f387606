// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import io.varve.grpc.call.StreamMailbox;
import java.time.Duration;

/**
 * Notices a client that does not read although there is something for it. Confined to the stream's event loop.
 */
final class StallWatch {
    private final StreamMailbox<?> loop;
    private final long timeoutNanos;
    private final Runnable onStalled;
    private boolean stalled; // something waits and the stream is not ready
    private boolean timing;
    private long since;

    StallWatch(StreamMailbox<?> loop, Duration timeout, Runnable onStalled) {
        this.loop = loop;
        this.timeoutNanos = timeout.toNanos();
        this.onStalled = onStalled;
    }

    /**
     * After each attempt to send.
     *
     * @param sent whether the client took something: one that has much to read is never done, but goes on
     * @param more whether something waits for a stream that is not ready
     */
    void tried(boolean sent, boolean more) {
        if (sent || !more) {
            stalled = false;
        }
        if (more) {
            waiting();
        }
    }

    private void waiting() {
        if (!stalled) {
            stalled = true;
            since = System.nanoTime();
        }
        startTimer(timeoutNanos);
    }

    private void startTimer(long nanos) {
        if (!timing) {
            timing = true;
            loop.schedule(this::look, nanos);
        }
    }

    private void look() {
        timing = false;
        if (stalled) {
            long left = timeoutNanos - (System.nanoTime() - since);
            if (left <= 0) {
                onStalled.run();
            } else {
                startTimer(left);
            }
        }
    }
}
