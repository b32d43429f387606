// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.proto.v1.InitProducerRequest;
import io.varve.proto.v1.InitProducerResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostNamesTest {
    private static final MethodDescriptor<InitProducerRequest, InitProducerResponse> METHOD =
            ProduceServiceGrpc.getInitProducerMethod();

    @AutoClose
    private final EventLoops loops = EventLoops.open("names", 1);

    private Status statusOfACallTo(String host, int port, CallOptions options, HostNames.Lookup names) {
        ManagedChannel channel = new ChannelFactory(
                        loops, ChannelSettings.forMessagesUpTo(Loopback.LIMIT, "test"), null, names)
                .create(host, port);
        try {
            var call = channel.newCall(METHOD, options);
            Loopback.Answers<InitProducerResponse> answers = new Loopback.Answers<>();
            call.start(answers, new io.grpc.Metadata());
            call.sendMessage(InitProducerRequest.getDefaultInstance());
            call.halfClose();
            return Status.fromThrowable(answers.end());
        } finally {
            channel.shutdownNow();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop_varve-1_1", "_", "log-1.example", "127.0.0.1", "::1", "höhle", "a b@c/d?e#f%"})
    void shouldReachANodeByWhateverNameTheSystemKnows(String host) throws Exception {
        try (Loopback server = new Loopback(false)) {
            Status status = statusOfACallTo(host, server.port, CallOptions.DEFAULT, asked -> {
                assertThat(asked).isEqualTo(host);
                return new InetAddress[] {InetAddress.getLoopbackAddress()};
            });
            // The server has no services: that it says so means that it was reached.
            assertThat(status.getCode()).as(status.toString()).isEqualTo(Status.Code.UNIMPLEMENTED);
        }
    }

    @Test
    void shouldFailTheCallAndNotItsCallerWhenAHostIsNotToBeFound() throws Exception {
        Status unknown = statusOfACallTo("no_such_host", 7171, CallOptions.DEFAULT, host -> {
            throw new UnknownHostException(host);
        });
        Status badPort = statusOfACallTo(
                "log-1", 70_000, CallOptions.DEFAULT, host -> new InetAddress[] {InetAddress.getLoopbackAddress()});

        assertThat(unknown.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(unknown.getDescription()).contains("no_such_host:7171");
        assertThat(unknown.getCause()).isInstanceOf(UnknownHostException.class);
        assertThat(badPort.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void shouldAskForANameAgainWhenAConnectionFails() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        try (Loopback server = new Loopback(false)) {
            // Nothing listens at the first address.
            Status status = statusOfACallTo(
                    "moved", server.port, CallOptions.DEFAULT.withWaitForReady(), host -> new InetAddress[] {
                        lookups.incrementAndGet() == 1
                                ? InetAddress.getByName("127.0.0.9")
                                : InetAddress.getLoopbackAddress()
                    });

            assertThat(status.getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
            assertThat(lookups.get()).isGreaterThan(1);
        }
    }
}
