// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the authorization headers of all calls. Like a node, it refuses expired tokens and ends their streams. */
public final class FakeTokenCheck implements ServerInterceptor {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    public final Set<String> headers = ConcurrentHashMap.newKeySet();
    private final Set<String> expired = ConcurrentHashMap.newKeySet();
    private final List<Stream<?, ?>> streams = new CopyOnWriteArrayList<>();

    /** Lets every token expire that was used so far, and returns the methods of the streams that this has ended. */
    public List<String> expireAll() {
        expired.addAll(headers);
        return streams.stream()
                .filter(stream -> expired.contains(stream.header) && stream.expire())
                .map(stream -> String.valueOf(stream.getMethodDescriptor().getBareMethodName()))
                .toList();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
        String header = metadata.get(AUTHORIZATION);
        if (header == null || !header.startsWith("Bearer ")) {
            return next.startCall(call, metadata);
        }
        headers.add(header);
        if (expired.contains(header)) {
            end(call, Outcome.OUTCOME_NOT_APPLIED);
            return new ServerCall.Listener<>() {};
        }
        if (call.getMethodDescriptor().getType() == MethodType.UNARY) {
            return next.startCall(call, metadata);
        }
        Stream<Q, A> stream = new Stream<>(call, header);
        streams.add(stream);
        return new SimpleForwardingServerCallListener<>(next.startCall(stream, metadata)) {
            @Override
            public void onComplete() {
                if (stream.isExpired) {
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }
        };
    }

    private static void end(ServerCall<?, ?> call, Outcome outcome) {
        StatusRuntimeException error = ErrorReasons.toStatus(ErrorReasons.error(
                ErrorReason.ERROR_REASON_LOGIN_EXPIRED, "the token has expired", "", outcome, Map.of()));
        call.close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
    }

    private static final class Stream<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final String header;
        private boolean isClosed;
        private volatile boolean isExpired;

        Stream(ServerCall<Q, A> call, String header) {
            super(call);
            this.header = header;
        }

        synchronized boolean expire() {
            if (isClosed) {
                return false;
            }
            isExpired = true;
            end(this, Outcome.OUTCOME_INDETERMINATE);
            return true;
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!isClosed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(A message) {
            if (!isClosed) {
                super.sendMessage(message);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }
}
