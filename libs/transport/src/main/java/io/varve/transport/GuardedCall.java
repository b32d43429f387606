// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/**
 * A call that may be ended behind its handler's back, by {@link #refuse}. From then on the handler talks into the void:
 * what it sends is dropped, and the call looks cancelled to it.
 *
 * <p>Sending and closing take a lock, because a refusal on one thread can meet an answer on another. *Thread-safe* as
 * far as gRPC's own calls are.
 */
final class GuardedCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
    private final MethodDescriptor<ReqT, RespT> method;
    private boolean closed; // guarded by this
    private volatile boolean refused;

    @SuppressWarnings("unchecked") // The request type shows only in the method descriptor, which is replaced.
    GuardedCall(ServerCall<InputStream, RespT> delegate, MethodDescriptor<ReqT, RespT> method) {
        super((ServerCall<ReqT, RespT>) delegate);
        this.method = method;
    }

    /** Ends the call, unless it is closed already. */
    synchronized void refuse(StatusRuntimeException reason) {
        refused = true;
        if (!closed) {
            closed = true;
            Metadata trailers = reason.getTrailers();
            super.close(reason.getStatus(), trailers != null ? trailers : new Metadata());
        }
    }

    boolean isRefused() {
        return refused;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!refused) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(RespT message) {
        if (!refused) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!refused) {
            closed = true;
            super.close(status, trailers);
        }
    }

    @Override
    public boolean isReady() {
        return !refused && super.isReady();
    }

    @Override
    public boolean isCancelled() {
        return refused || super.isCancelled();
    }

    @Override
    public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
        return method;
    }
}
