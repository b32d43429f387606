// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.Outcome;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class ClosedConnectionTest {
    @Test
    void shouldRetryAStreamWhoseConnectionClosedDuringAWrite() {
        Status status = Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());

        var error = Errors.ended(status, new Metadata(), "Work at node 2", Outcome.NOT_APPLIED);

        assertThat(error.reason()).isEqualTo("NETWORK_EXCEPTION");
        assertThat(error.retriable()).isTrue();
        assertThat(error.outcome()).isEqualTo(Outcome.INDETERMINATE);
    }
}
