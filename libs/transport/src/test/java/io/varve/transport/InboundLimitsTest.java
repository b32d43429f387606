// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class InboundLimitsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final InboundLimits limits = new InboundLimits(1 << 20, nanos::get);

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
    void shouldDisconnectTheClientThatHasStalledInAMessageWhenAnotherIsRefused() {
        EmbeddedChannel connection = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
        ServerStreamTracer stalled = receiving(0);
        stalled.serverCallStarted(new ServerStreamTracer.ServerCallInfo<>() {
            @Override
            public MethodDescriptor<Object, Object> getMethodDescriptor() {
                throw new UnsupportedOperationException();
            }

            @Override
            public Attributes getAttributes() {
                return Attributes.newBuilder()
                        .set(GrpcConnections.CHANNEL, connection)
                        .build();
            }

            @Override
            public String getAuthority() {
                return "";
            }
        });
        stalled.inboundWireSize(1 << 20);
        assertThatThrownBy(() -> receiving(100_000));
        assertThat(connection.isOpen()).isTrue();

        nanos.addAndGet(TimeUnit.SECONDS.toNanos(10));

        assertThatThrownBy(() -> receiving(100_000));
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void shouldForgetAMessageWhenItIsCompleteOrItsCallHasEnded() {
        receiving(1 << 20).inboundMessageRead(0, 1 << 20, -1);
        receiving(1 << 20).streamClosed(Status.CANCELLED);

        assertThatCode(() -> receiving(1 << 20)).doesNotThrowAnyException();
    }
}
