// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.client.errors.TimeoutException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import java.util.Map;

/** Creates common exceptions to inject into the mocks. Construct other exceptions from {@link ErrorDetails}. */
public final class MockErrors {
    private MockErrors() {}

    /** Returns a retriable timeout whose outcome is {@link Outcome#INDETERMINATE}. */
    public static VarveException timeout() {
        return new TimeoutException(new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "the request timed out",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of(),
                null));
    }

    /** Returns an exception for an unknown topic or partition, whose outcome is {@link Outcome#NOT_APPLIED}. */
    public static VarveException unknown(String topicOrPartition) {
        return new UnknownTopicOrPartitionException(
                refusal(ErrorCode.NOT_FOUND, "UNKNOWN_TOPIC_OR_PARTITION", "there is no " + topicOrPartition));
    }

    static ErrorDetails refusal(ErrorCode code, String reason, String message) {
        return new ErrorDetails(code, reason, message, "", false, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
