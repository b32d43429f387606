// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.varve.proto.v1.LoginServiceGrpc;

/**
 * Ends a call that needs no login when it has brought more than any honest one does. gRPC has one limit for all methods, that of
 * batches, and keeps a message until it is whole. *Thread-safe.*
 */
final class StrangersCalls extends ServerStreamTracer.Factory {

    private static final int MOST_BYTES = 16 << 10;
    private static final ServerStreamTracer UNWATCHED = new ServerStreamTracer() {};

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        if (!method.startsWith(LoginServiceGrpc.SERVICE_NAME) && !method.startsWith("grpc.health.")) {
            return UNWATCHED;
        }
        return new ServerStreamTracer() {
            private long all; // only of the connection's event loop

            @Override
            public void inboundWireSize(long bytes) {
                all += bytes;
                if (all > MOST_BYTES) {
                    throw Status.RESOURCE_EXHAUSTED
                            .withDescription(method + " brings " + all + " bytes, the limit is " + MOST_BYTES)
                            .asRuntimeException();
                }
            }
        };
    }
}
