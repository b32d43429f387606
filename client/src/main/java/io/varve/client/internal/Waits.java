// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

/** The waits of {@code close} methods. An interrupt is often the very reason to close, so it must not cut them short. */
public final class Waits {
    /** A wait that can be started again, and keeps its deadline then. */
    public interface Wait {
        void run() throws InterruptedException;
    }

    private Waits() {}

    /** Completes the wait even if the thread is or gets interrupted, and restores the interrupt flag afterwards. */
    public static void despiteInterrupts(Wait wait) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    wait.run();
                    return;
                } catch (InterruptedException e) {
                    wasInterrupted = true;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
