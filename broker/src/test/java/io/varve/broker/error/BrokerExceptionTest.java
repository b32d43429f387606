// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.error;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class BrokerExceptionTest {

    @Test
    void shouldLetAClientRetryARequestThatOutlivesTheNodesThreads() {
        ExecutorService stopped = Executors.newSingleThreadExecutor();
        stopped.shutdown();

        Error error = CompletableFuture.completedFuture("")
                .thenRunAsync(() -> {}, stopped)
                .handle((_, failure) -> BrokerException.errorOf(failure))
                .join();

        assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT);
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_INDETERMINATE);
    }
}
