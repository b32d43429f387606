// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;

/**
 * How long a send waits for room in the buffer. <i>Immutable.</i>
 *
 * @param longest zero for not at all
 * @param inCallbacks whether it also waits on a thread of the client, where it holds up whom that thread has to tell
 */
public record BufferWaitPolicy(Duration longest, boolean inCallbacks) {
    public static final BufferWaitPolicy NONE = new BufferWaitPolicy(Duration.ZERO, false);

    public BufferWaitPolicy {
        Checks.range("maxBlock (ms)", longest.toMillis(), 0, 24 * 3_600_000L);
    }

    /** Whether the current thread may wait at all. */
    public boolean mayWait() {
        return !longest.isZero() && (inCallbacks || !Daemons.isCurrentThread());
    }
}
