// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReconnectingChannelTest {
    private final FakeChannel fake = new FakeChannel();
    private long now;
    private final ReconnectingChannel channel = new ReconnectingChannel(fake, () -> now);

    @Test
    void shouldReconnectOnceWhenCallsTimeOutInSilence() {
        send();
        send();
        now += ReconnectingChannel.SILENCE_NANOS;

        fake.calls.forEach(call -> call.onClose(Status.DEADLINE_EXCEEDED, new Metadata()));

        assertThat(fake.reconnects).isEqualTo(1);
    }

    @Test
    void shouldReconnectWhenAStreamThatWorkedIsCancelledInSilence() {
        ClientCall<Object, Object> stream = send();
        fake.calls.get(0).onMessage("response");
        stream.sendMessage("unanswered");
        now += ReconnectingChannel.SILENCE_NANOS;
        stream.sendMessage("also unanswered");

        stream.cancel("no response", null);

        assertThat(fake.reconnects).isEqualTo(1);
    }

    @Test
    void shouldKeepAConnectionOnWhichAnotherCallWasAnswered() {
        send();
        send();
        fake.calls.get(1).onClose(Status.NOT_FOUND, new Metadata());
        now += ReconnectingChannel.SILENCE_NANOS;

        fake.calls.get(0).onClose(Status.DEADLINE_EXCEEDED, new Metadata());

        assertThat(fake.reconnects).isZero();
    }

    @Test
    void shouldKeepAConnectionWhoseCallIsCancelledEarly() {
        ClientCall<Object, Object> call = send();
        now += ReconnectingChannel.SILENCE_NANOS - 1;

        call.cancel("no longer needed", null);

        assertThat(fake.reconnects).isZero();
    }

    @Test
    void shouldLetASlowHandshakeFinish() {
        fake.state = ConnectivityState.CONNECTING;
        send();
        now += ReconnectingChannel.SILENCE_NANOS;

        fake.calls.get(0).onClose(Status.DEADLINE_EXCEEDED, new Metadata());

        assertThat(fake.reconnects).isZero();
    }

    private ClientCall<Object, Object> send() {
        ClientCall<Object, Object> call = channel.newCall(
                MethodDescriptor.newBuilder(new Unused(), new Unused())
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setFullMethodName("test/Call")
                        .build(),
                CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.sendMessage("request");
        return call;
    }

    private static final class Unused implements MethodDescriptor.Marshaller<Object> {
        @Override
        public InputStream stream(Object value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Object parse(InputStream stream) {
            throw new UnsupportedOperationException();
        }
    }

    private static final class FakeChannel extends ManagedChannel {
        final List<ClientCall.Listener<Object>> calls = new ArrayList<>();
        ConnectivityState state = ConnectivityState.READY;
        int reconnects;

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                @SuppressWarnings("unchecked") // Every call of this test carries objects.
                public void start(Listener<R> listener, Metadata headers) {
                    calls.add((Listener<Object>) listener);
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public void enterIdle() {
            reconnects++;
        }

        @Override
        public ConnectivityState getState(boolean requestConnection) {
            return state;
        }

        @Override
        public String authority() {
            return "test";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
