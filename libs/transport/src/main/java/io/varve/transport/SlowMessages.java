// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Tells a peer's call that a message is still arriving, which gRPC shows only when it is complete. <i>Confined to the connection's event loop.</i> */
public final class SlowMessages extends ServerStreamTracer {
    static final Factory FACTORY = new Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new SlowMessages(System::nanoTime);
        }
    };

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final Context.Key<SlowMessages> OF_CALL = Context.key("varve-slow-messages");

    private final LongSupplier clockNanos;
    private Runnable listener = () -> {};
    private long sinceNanos;

    SlowMessages(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Runs the listener about four times a second while bytes of one message of the current call keep arriving. */
    public static void watch(Runnable listener) {
        SlowMessages tracer = OF_CALL.get();
        if (tracer != null) {
            tracer.listener = listener;
        }
    }

    @Override
    public Context filterContext(Context context) {
        return context.withValue(OF_CALL, this);
    }

    @Override
    public void inboundMessage(int number) {
        sinceNanos = clockNanos.getAsLong();
    }

    @Override
    public void inboundWireSize(long bytes) {
        long now = clockNanos.getAsLong();
        if (now - sinceNanos >= INTERVAL_NANOS) {
            sinceNanos = now;
            listener.run();
        }
    }
}
