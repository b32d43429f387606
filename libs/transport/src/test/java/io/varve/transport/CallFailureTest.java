// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class CallFailureTest {

    @Test
    void shouldSayWhyOnOneLineAndWithoutAStackTrace() {
        Throwable refused = Status.UNAVAILABLE
                .withDescription("io exception")
                .withCause(new IOException("finishConnect failed", new ConnectException("Connection refused")))
                .asRuntimeException();

        assertThat(CallFailure.text(refused)).isEqualTo("connection refused");
        assertThat(CallFailure.text(Status.UNAVAILABLE
                        .withDescription("io exception")
                        .withCause(new IOException("Connection reset\nby somebody"))
                        .asRuntimeException()))
                .isEqualTo("io exception (Connection reset)");
        assertThat(CallFailure.text(Status.ABORTED.asRuntimeException())).isEqualTo("ABORTED");
        assertThat(CallFailure.text(new IllegalStateException("closed"))).isEqualTo("closed");
    }

    @Test
    void shouldNotCallATimeoutOrAMissingRouteARefusal() {
        assertThat(CallFailure.text(new ConnectTimeoutException("connection timed out after 1500 ms: n1")))
                .isEqualTo("connection timed out");
        assertThat(CallFailure.text(new ConnectException("connect(..) failed: Network is unreachable")))
                .isEqualTo("no route to host");
    }

    @Test
    void shouldLookThroughWhatWrapsAFailure() {
        assertThat(CallFailure.text(new CompletionException(
                        Status.NOT_FOUND.withDescription("no such thing").asRuntimeException())))
                .isEqualTo("no such thing");
    }
}
