// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.client.errors.TimeoutException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import java.util.Map;

/** Failures for the mocks to pass on. Any other is made of {@link ErrorDetails}. */
public final class MockErrors {
    private MockErrors() {}

    /** No answer came in time: what was asked may have happened or not. */
    public static VarveException timeout() {
        return new TimeoutException(new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "no answer came in time",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of(),
                null));
    }

    /** There is no such topic or partition: nothing has happened. */
    public static VarveException unknown(String topicOrPartition) {
        return new UnknownTopicOrPartitionException(
                refusal(ErrorCode.NOT_FOUND, "UNKNOWN_TOPIC_OR_PARTITION", "there is no " + topicOrPartition));
    }

    static ErrorDetails refusal(ErrorCode code, String reason, String message) {
        return new ErrorDetails(code, reason, message, "", false, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
