// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

/** The time of the current event, and the earliest later time for which a part of the member waits. */
final class Alarm {
    static final long NEVER = Long.MAX_VALUE;

    long nowMillis;
    long nextMillis = NEVER;

    /** Returns whether the time has come, and otherwise sets the alarm for it. */
    boolean isDue(long millis) {
        if (millis > nowMillis) {
            nextMillis = Math.min(nextMillis, millis);
        }
        return millis <= nowMillis;
    }
}
