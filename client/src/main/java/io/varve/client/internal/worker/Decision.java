// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.proto.v1.AckAction;
import org.jspecify.annotations.Nullable;

/**
 * A decision about one started record.
 *
 * @param delayMillis for a release, the delay before the next delivery, or {@link #BACK_OFF}
 * @param waiter what the shell needs to report the outcome; null for a renewal by the core itself
 */
public record Decision(
        Job job,
        AckAction action,
        long delayMillis,
        String reason,
        @Nullable Object waiter) {
    public static final long BACK_OFF = -1;

    /** Returns whether this decision and the next one can be sent as one range, which fails as a whole. */
    boolean continuesWith(Decision next) {
        return next.job.lease == job.lease
                && next.job.offset == job.offset + 1
                && !(job.hasOwnDeadline || next.job.hasOwnDeadline)
                && next.action == action
                && next.delayMillis == delayMillis
                && next.reason.equals(reason);
    }
}
