// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

/** What the parts of one core share: its name, settings, ports and clocks. */
final class CoreContext {
    static final long NEVER = Long.MAX_VALUE;

    /** The delay before a failed open, read or write is repeated. */
    static final long RETRY_MILLIS = 100;

    final String name;
    final QueuePort port;
    final QueueObserver observer;
    QueueSettings settings;
    long steadyMillis;
    long wallMillis;

    CoreContext(String name, QueueSettings settings, QueuePort port, QueueObserver observer) {
        this.name = name;
        this.settings = settings;
        this.port = port;
        this.observer = observer;
    }

    /** Returns a time on the monotonic clock if it lies ahead, and otherwise {@link #NEVER}. */
    long ifAhead(long millis) {
        return millis > steadyMillis ? millis : NEVER;
    }
}
