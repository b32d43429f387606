// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

class InboundLimitsTest {
    private final InboundLimits limits = new InboundLimits(1 << 20);

    private ServerStreamTracer receiving(int bytes) {
        ServerStreamTracer call = limits.newServerStreamTracer("varve.v1.ProduceService/Produce", new Metadata());
        call.inboundWireSize(bytes);
        return call;
    }

    @Test
    void shouldEndOnlyTheLargeMessageThatExceedsTheLimitOfAllCalls() {
        receiving(1 << 20);
        ServerStreamTracer late = receiving(1_000);

        assertThatThrownBy(() -> late.inboundWireSize(100_000))
                .hasMessageContainingAll("UNAVAILABLE", "1149576", "1048576");
    }

    @Test
    void shouldForgetAMessageWhenItIsCompleteOrItsCallHasEnded() {
        receiving(1 << 20).inboundMessageRead(0, 1 << 20, -1);
        receiving(1 << 20).streamClosed(Status.CANCELLED);

        assertThatCode(() -> receiving(1 << 20)).doesNotThrowAnyException();
    }
}
