// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.util.List;

/** The result of an append. <i>Immutable.</i> */
public sealed interface AppendResult {
    /** Stands for an absent timestamp, such as the append time of a topic that does not use {@code LogAppendTime}. */
    long NO_TIME = -1;

    /**
     * The batch was appended with the guarantee that its acks level requires.
     *
     * @param baseOffset the offset of the batch's first record; for a duplicate, that of the original batch
     * @param logAppendTimeMillis the append time in milliseconds since 1970, or {@link #NO_TIME}
     * @param logStartOffset the first offset that still exists
     */
    record Appended(long baseOffset, long logAppendTimeMillis, long logStartOffset) implements AppendResult {}

    /**
     * The batch was not assigned an offset and will never become visible (I19).
     *
     * @param timestampMillis the timestamp that caused the rejection, or {@link #NO_TIME}
     * @param endOffset for OFFSET_MISMATCH and a conditional append's OFFSET_OUT_OF_RANGE, the log end offset that the condition was compared with
     *     (T25); for KEY_CONFLICT, the offset up to which the writers must read (T36); otherwise -1
     * @param conflicts for KEY_CONFLICT, the indexes of the first records whose conditions fail
     */
    record Rejected(RejectReason reason, String message, long timestampMillis, long endOffset, List<Integer> conflicts)
            implements AppendResult {
        public Rejected(RejectReason reason, String message, long timestampMillis, long endOffset) {
            this(reason, message, timestampMillis, endOffset, List.of());
        }

        public Rejected(RejectReason reason, String message, long timestampMillis) {
            this(reason, message, timestampMillis, -1);
        }

        public Rejected(RejectReason reason, String message) {
            this(reason, message, NO_TIME);
        }
    }

    /** The batch may have been appended, and may or may not survive. Only an idempotent retry is safe. */
    record Indeterminate(RejectReason reason, String message) implements AppendResult {}
}
