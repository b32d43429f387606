// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import io.varve.broker.error.BrokerException;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import java.util.List;

/**
 * What the first request of a stream asks for, with defaults filled in. <i>Immutable.</i>
 *
 * @param isWindowFixed whether the caller has chosen {@code unackedMax}
 * @param acksProgress whether the caller acknowledges within a response, so that large ones cannot get it evicted
 */
public record MemberSettings(
        String group,
        List<String> topics,
        boolean fromEnd,
        boolean skipsDeleted,
        Isolation isolation,
        int unackedMax,
        boolean isWindowFixed,
        boolean acksProgress,
        int ackTimeoutMillis) {
    private static final int UNACKED_DEFAULT = 2_000;
    private static final int UNACKED_MAX = 100_000;
    private static final int ACK_TIMEOUT_DEFAULT_MILLIS = 300_000;

    /** @throws BrokerException if the request is invalid */
    public static MemberSettings of(ConsumeRequest first) {
        int unacked = first.getMaxUnackedRecords();
        if (first.getGroup().isEmpty() || first.getTopicsCount() == 0) {
            throw invalid("the first request of a stream must have a group and at least one of topics");
        }
        if (unacked < 0 || unacked > UNACKED_MAX) {
            throw invalid("max_unacked_records must be from 0 to " + UNACKED_MAX + ", but is " + unacked);
        }
        if (first.getAckTimeoutMs() < 0) {
            throw invalid("ack_timeout_ms must be 0 or more, but is " + first.getAckTimeoutMs());
        }
        if (first.getReadCommitted() && first.getReadUncommitted()) {
            throw invalid("read_committed cannot be combined with read_uncommitted");
        }
        return new MemberSettings(
                first.getGroup(),
                first.getTopicsList().stream().distinct().toList(),
                first.getFromEnd(),
                first.getSkipDeleted(),
                first.getReadUncommitted() ? Isolation.ISOLATION_READ_UNCOMMITTED : Isolation.ISOLATION_READ_COMMITTED,
                unacked == 0 ? UNACKED_DEFAULT : unacked,
                unacked != 0,
                first.getAcksProgress(),
                first.getAckTimeoutMs() == 0 ? ACK_TIMEOUT_DEFAULT_MILLIS : first.getAckTimeoutMs());
    }

    private static BrokerException invalid(String problem) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, problem);
    }

    /** Several reads fit the window, so the node reads while the caller works. */
    int recordsPerReadMax() {
        return Math.max(1, unackedMax / 4);
    }
}
