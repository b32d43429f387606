// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.varve.proto.v1.LoginServiceGrpc;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Ends calls that make the node hold too much. gRPC keeps a message until it is complete, and has one size limit for all methods.
 *
 * <p>A call that needs no login may send only a few bytes. The incomplete messages of all other calls share one limit. <i>Thread-safe.</i>
 */
final class InboundLimits extends ServerStreamTracer.Factory {
    private static final int ANONYMOUS_BYTES_MAX = 16 << 10;

    /** A smaller message is never refused. */
    private static final int MESSAGE_BYTES_FREE = 64 << 10;

    private final long incompleteBytesMax;
    private final AtomicLong incompleteBytes = new AtomicLong();

    InboundLimits(long incompleteBytesMax) {
        this.incompleteBytesMax = incompleteBytesMax;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        boolean isOpen = method.startsWith(LoginServiceGrpc.SERVICE_NAME) || method.startsWith("grpc.health.");
        return new ServerStreamTracer() { // gRPC calls it on the connection's event loop.
            private long callBytes;
            private long messageBytes;
            private boolean isClosed;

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
                            .withDescription(
                                    method + " brings " + callBytes + " bytes, the limit is " + ANONYMOUS_BYTES_MAX)
                            .asRuntimeException();
                }
                if (total > incompleteBytesMax && messageBytes > MESSAGE_BYTES_FREE) {
                    throw Status.UNAVAILABLE
                            .withDescription("half-received messages take " + total + " bytes, the limit is "
                                    + incompleteBytesMax + ": try again")
                            .asRuntimeException();
                }
            }

            @Override
            public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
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
