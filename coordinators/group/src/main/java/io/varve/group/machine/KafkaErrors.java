// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/** Kafka's errors as those of the cluster, with a sentence for people. */
final class KafkaErrors {
    private KafkaErrors() {}

    /** Runs what asks Kafka's state machine, and turns its refusals into ours. */
    static <R> R orRefusal(String group, Supplier<R> question) {
        try {
            return question.get();
        } catch (WrongGroupTypeException e) {
            throw new CoordinatorException(e.error());
        } catch (GroupAdmission.NoMemoryException e) {
            throw new CoordinatorException(e.error());
        } catch (ApiException e) {
            throw new CoordinatorException(error(group, Errors.forException(e), String.valueOf(e.getMessage())));
        }
    }

    static Error error(String group, short code) {
        Errors error = Errors.forCode(code);
        return error(group, error, error.message());
    }

    /** @param detail what Kafka says of it */
    static Error error(String group, Errors error, String detail) {
        String of = "group " + group + ": ";
        if (error == Errors.GROUP_ID_NOT_FOUND && detail.contains(" is not a ")) {
            return told(
                    ErrorReason.ERROR_REASON_INCONSISTENT_GROUP_PROTOCOL,
                    of + "the group uses another protocol, which this member cannot join",
                    "choose another group id",
                    group);
        }
        ErrorReason reason = reason(error.code());
        return switch (error) {
            case UNKNOWN_MEMBER_ID ->
                told(
                        reason,
                        of + "the member is unknown, because its session expired or it was removed",
                        "join again under a new member id",
                        group);
            case FENCED_MEMBER_EPOCH ->
                told(
                        reason,
                        of + "the member was fenced, and its partitions may now be assigned to another member",
                        "join again; records after the committed offsets will be delivered again",
                        group);
            case FENCED_INSTANCE_ID ->
                told(
                        reason,
                        of + "another process with the same instance id has replaced this static member",
                        "give every process its own instance id",
                        group);
            case UNRELEASED_INSTANCE_ID ->
                told(
                        reason,
                        of + "a static member with this instance id is already in the group",
                        "give every process its own instance id, or wait until the other member has left",
                        group);
            case GROUP_ID_NOT_FOUND ->
                told(reason, "there is no group " + group, "list the groups with varve group list", group);
            case NON_EMPTY_GROUP ->
                told(
                        reason,
                        of + "the group still has members",
                        "stop the consumers first, or remove them with varve group remove-member",
                        group);
            case GROUP_SUBSCRIBED_TO_TOPIC ->
                told(
                        reason,
                        of + "members of the group are subscribed to this topic",
                        "stop the consumers first",
                        group);
            case UNSTABLE_OFFSET_COMMIT ->
                told(
                        reason,
                        of + "an open transaction has committed an offset for this partition",
                        "try again; varve transaction list --open shows the open transactions",
                        group);
            case INVALID_REGULAR_EXPRESSION ->
                told(reason, of + detail, "use RE2 syntax, which has no look-around and no backreferences", group);
            default -> told(reason, of + detail, "", group);
        };
    }

    private static Error told(ErrorReason reason, String message, String hint, String group) {
        return ErrorReasons.error(reason, message, hint, Outcome.OUTCOME_NOT_APPLIED, Map.of("group", group));
    }

    private static ErrorReason reason(short code) {
        for (ErrorReason reason : ErrorReason.values()) {
            if (reason != ErrorReason.UNRECOGNIZED
                    && reason != ErrorReason.ERROR_REASON_UNSPECIFIED
                    && ErrorReasons.of(reason).getKafkaCode() == code) {
                return reason;
            }
        }
        return ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR;
    }
}
