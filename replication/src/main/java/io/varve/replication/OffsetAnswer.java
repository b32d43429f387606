// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** The result of an offset lookup. <i>Immutable.</i> */
public sealed interface OffsetAnswer {
    /** The timestamp of a result that does not refer to a record, such as the end of the log. */
    long NO_TIMESTAMP = -1;

    record Found(long offset, long timestampMillis, int leaderEpoch) implements OffsetAnswer {}

    record Refused(RejectReason reason, String message) implements OffsetAnswer {}
}
