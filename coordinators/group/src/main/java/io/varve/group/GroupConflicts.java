// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;

/** The refusals that concern the name and the members of a queue. Queues and consumer groups share one namespace. */
public final class GroupConflicts {
    private GroupConflicts() {}

    /** For an operation of consumer groups on the name of a queue. */
    public static Error isQueue(String group) {
        return error(
                ErrorReason.ERROR_REASON_INCONSISTENT_GROUP_PROTOCOL,
                group + " is a queue (share group), so it cannot be used as a consumer group",
                "choose another group id, or see the queue with varve queue describe " + group,
                group);
    }

    /** For an operation of queues on the name of a consumer group. */
    public static Error isConsumerGroup(String group) {
        return error(
                ErrorReason.ERROR_REASON_INCONSISTENT_GROUP_PROTOCOL,
                group + " is a consumer group, so it cannot be used as a queue (share group)",
                "choose another name, or delete the consumer group with varve group delete " + group,
                group);
    }

    /** For a reset or deletion of a queue whose share group is not empty (Q21). */
    public static Error hasMembers(String group, int members) {
        return error(
                ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                "queue " + group + " still has " + members + " Kafka share consumer" + (members == 1 ? "" : "s"),
                "stop the consumers first; one that has crashed is removed after share.session.timeout.ms",
                group);
    }

    private static Error error(ErrorReason reason, String message, String hint, String group) {
        return ErrorReasons.error(reason, message, hint, Outcome.OUTCOME_NOT_APPLIED, Map.of("group", group));
    }
}
