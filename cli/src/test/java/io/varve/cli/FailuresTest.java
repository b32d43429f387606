// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.errors.LeaderNotAvailableException;
import io.varve.client.errors.NetworkException;
import io.varve.client.errors.TimeoutException;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FailuresTest {
    @Test
    void shouldNameTheCommandThatSaysWhyAPartitionHasNoLeader() {
        CommandFailure failure = Failures.of(
                new CompletionException(new LeaderNotAvailableException(details("LEADER_NOT_AVAILABLE", ""))));

        assertThat(failure.hint()).startsWith("run varve cluster health to find the cause");
    }

    @Test
    void shouldNameTheVariableThatRaisesTheTimeout() {
        assertThat(Failures.of(new NetworkException(details("NETWORK_EXCEPTION", "check that a node runs")))
                        .hint())
                .isEqualTo("check that a node runs; to wait longer, raise --timeout or VARVE_TIMEOUT");
        assertThat(Failures.of(new TimeoutException(details("REQUEST_TIMED_OUT", "")))
                        .hint())
                .contains("varve cluster health", "VARVE_TIMEOUT");
    }

    private static ErrorDetails details(String reason, String hint) {
        return new ErrorDetails(
                ErrorCode.UNAVAILABLE, reason, "it failed", hint, true, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
