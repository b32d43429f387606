// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.varve.proto.v1.LoginServiceGrpc;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Ends calls that make the node hold too much. gRPC keeps a message until it is complete, and has one size limit for all methods.
 *
 * <p>A call that needs no login may send only a few bytes. The incomplete messages of all other calls share one limit. At the
 * limit, the clients that have stalled in a message are disconnected, so that a retry finds room. <i>Thread-safe.</i>
 */
final class InboundLimits extends ServerStreamTracer.Factory {
    private static final int ANONYMOUS_BYTES_MAX = 16 << 10;

    /** A smaller message is never refused. */
    private static final int MESSAGE_BYTES_FREE = 64 << 10;

    private static final long STALL_SECONDS = 10;

    /** A message above the free size that is still arriving. */
    private record Holder(Attributes call, long sinceNanos) {}

    private final Map<ServerStreamTracer, Holder> holders = new ConcurrentHashMap<>();
    private final LongSupplier clockNanos;
    private final long incompleteBytesMax;
    private final AtomicLong incompleteBytes = new AtomicLong();

    InboundLimits(long incompleteBytesMax, LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
        this.incompleteBytesMax = incompleteBytesMax;
    }

    private void disconnectStalled() {
        for (Holder holder : holders.values()) {
            if (clockNanos.getAsLong() - holder.sinceNanos() >= TimeUnit.SECONDS.toNanos(STALL_SECONDS)) {
                GrpcConnections.close(
                        holder.call(),
                        "a message was not complete after " + STALL_SECONDS + " s, and other clients need its memory");
            }
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        boolean isOpen = method.startsWith(LoginServiceGrpc.SERVICE_NAME) || method.startsWith("grpc.health.");
        return new ServerStreamTracer() { // gRPC calls it on the connection's event loop.
            private Attributes call = Attributes.EMPTY;
            private long callBytes;
            private long messageBytes;
            private boolean isClosed;

            @Override
            public void serverCallStarted(ServerCallInfo<?, ?> started) {
                call = started.getAttributes();
            }

            @Override
            public void inboundWireSize(long bytes) {
                if (isClosed) {
                    return;
                }
                callBytes += bytes;
                messageBytes += bytes;
                long total = incompleteBytes.addAndGet(bytes);
                if (isOpen && callBytes > ANONYMOUS_BYTES_MAX) {
                    throw Status.RESOURCE_EXHAUSTED
                            .withDescription("the request to " + method + " has " + callBytes
                                    + " bytes, but the limit is " + ANONYMOUS_BYTES_MAX)
                            .asRuntimeException();
                }
                if (messageBytes > MESSAGE_BYTES_FREE && messageBytes - bytes <= MESSAGE_BYTES_FREE) {
                    holders.put(this, new Holder(call, clockNanos.getAsLong()));
                }
                if (total > incompleteBytesMax && messageBytes > MESSAGE_BYTES_FREE) {
                    disconnectStalled();
                    throw Status.UNAVAILABLE
                            .withDescription("partially received messages use " + total + " bytes, but the limit is "
                                    + incompleteBytesMax + ": try again")
                            .asRuntimeException();
                }
            }

            @Override
            public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
                if (messageBytes > MESSAGE_BYTES_FREE) {
                    holders.remove(this);
                }
                incompleteBytes.addAndGet(-messageBytes);
                messageBytes = 0;
            }

            @Override
            public void streamClosed(Status status) {
                isClosed = true;
                inboundMessageRead(0, 0, 0);
            }
        };
    }
}
