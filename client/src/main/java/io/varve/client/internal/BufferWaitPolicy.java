// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;

/**
 * How long a send blocks when the buffer memory is exhausted. <i>Immutable.</i>
 *
 * @param longest the maximum wait; zero if a send never blocks
 * @param inCallbacks whether a send also blocks on one of the client's threads, where it delays other callbacks
 */
public record BufferWaitPolicy(Duration longest, boolean inCallbacks) {
    public static final BufferWaitPolicy NONE = new BufferWaitPolicy(Duration.ZERO, false);

    public BufferWaitPolicy {
        Checks.range("maxBlock (ms)", longest.toMillis(), 0, 24 * 3_600_000L);
    }

    /** Returns whether the current thread may block. */
    public boolean mayWait() {
        return !longest.isZero() && (inCallbacks || !Daemons.isCurrentThread());
    }
}
