// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A long-lived channel that leaves a connection which has gone silent. A firewall or NAT that has forgotten a connection drops its
 * packets without a reset, and gRPC's keepalive takes 15 s to notice, while every retry uses the same connection. Here, when a call
 * times out or is cancelled and no call has received anything since that call's unanswered message, later calls get a new
 * connection. Calls in flight keep the old one, so a peer that was only slow loses nothing. <i>Thread-safe.</i>
 */
public final class ReconnectingChannel extends ManagedChannel {
    /** Just below one second, which is the shortest timeout of calls that are retried. */
    static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

    private final ManagedChannel channel;
    private final LongSupplier clockNanos;

    /** Counts what was received, and changes of connection: either makes an earlier silence irrelevant. */
    private final AtomicLong events = new AtomicLong();

    public ReconnectingChannel(ManagedChannel channel) {
        this(channel, System::nanoTime);
    }

    ReconnectingChannel(ManagedChannel channel, LongSupplier clockNanos) {
        this.channel = channel;
        this.clockNanos = clockNanos;
    }

    /** Gives later calls a new connection. A connection attempt goes on, because a slow handshake must be able to finish. */
    public static void reconnect(ManagedChannel channel) {
        if (channel.getState(false) == ConnectivityState.READY) {
            channel.enterIdle();
        }
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new WatchedCall<>(channel.newCall(method, options));
    }

    private final class WatchedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
        // Volatile: the caller's thread writes them, and the call's executor reads them.
        private volatile long eventsAtSend = -1;
        private volatile long sentNanos;

        WatchedCall(ClientCall<Q, R> call) {
            super(call);
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            super.start(
                    new SimpleForwardingClientCallListener<>(listener) {
                        @Override
                        public void onMessage(R message) {
                            events.incrementAndGet();
                            super.onMessage(message);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
                                leaveIfSilent();
                            } else if (status.getCode() != Status.Code.CANCELLED) {
                                events.incrementAndGet();
                            }
                            super.onClose(status, trailers);
                        }
                    },
                    headers);
        }

        @Override
        public void sendMessage(Q message) {
            long now = events.get();
            if (eventsAtSend != now) {
                sentNanos = clockNanos.getAsLong();
                eventsAtSend = now;
            }
            super.sendMessage(message);
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            leaveIfSilent();
            super.cancel(message, cause);
        }

        private void leaveIfSilent() {
            if (eventsAtSend == events.get() && clockNanos.getAsLong() - sentNanos >= SILENCE_NANOS) {
                reconnect(ReconnectingChannel.this);
            }
        }
    }

    @Override
    public void enterIdle() {
        events.incrementAndGet();
        channel.enterIdle();
    }

    @Override
    public ConnectivityState getState(boolean requestConnection) {
        return channel.getState(requestConnection);
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
        channel.notifyWhenStateChanged(source, callback);
    }

    @Override
    public void resetConnectBackoff() {
        channel.resetConnectBackoff();
    }

    @Override
    public String authority() {
        return channel.authority();
    }

    @Override
    public ManagedChannel shutdown() {
        channel.shutdown();
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        channel.shutdownNow();
        return this;
    }

    @Override
    public boolean isShutdown() {
        return channel.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return channel.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return channel.awaitTermination(timeout, unit);
    }
}
