// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.proto.v1.MemberEviction;

/** Describes an eviction in the same words for the log and for {@code varve why}. */
public final class EvictionText {
    private EvictionText() {}

    public static String message(String group, MemberEviction eviction) {
        String missed = switch (eviction.getCause()) {
            case EVICTION_CAUSE_SESSION_TIMEOUT -> "sent no heartbeat within the session timeout";
            case EVICTION_CAUSE_REBALANCE_TIMEOUT -> "did not release revoked partitions within its rebalance timeout";
            case EVICTION_CAUSE_ACK_TIMEOUT -> "did not acknowledge its records within its ack_timeout_ms";
            case EVICTION_CAUSE_POLL_TIMEOUT -> "did not poll within its maxPollInterval";
            default -> "exceeded a timeout";
        };
        return "group " + group + " evicted "
                + member(eviction.getMemberId(), eviction.getClientId(), eviction.getHost()) + ", which " + missed
                + " of " + eviction.getTimeoutMs() + " ms";
    }

    public static String member(String memberId, String clientId, String host) {
        return "member " + memberId + " (" + (clientId.isEmpty() ? "" : clientId + " ") + "at " + host + ")";
    }

    public static String remedy(MemberEviction eviction) {
        return switch (eviction.getCause()) {
            case EVICTION_CAUSE_ACK_TIMEOUT -> StreamMembers.EVICTION_REMEDY;
            case EVICTION_CAUSE_REBALANCE_TIMEOUT, EVICTION_CAUSE_POLL_TIMEOUT ->
                "lower maxPollRecords, or raise maxPollInterval (in Kafka's clients, max.poll.records and max.poll.interval.ms)";
            default -> "check whether that consumer has crashed, was paused or has lost its connection";
        };
    }
}
