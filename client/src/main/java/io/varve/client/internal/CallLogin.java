// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.CallCredentials;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Gives a call its authorization header. The call waits until there is one. <i>Thread-safe.</i> */
abstract class CallLogin extends CallCredentials {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns the value of the header, or fails with the status that the call is to end with. Must not block. */
    abstract CompletableFuture<String> header(RequestInfo request);

    /** Called when a call ends as unauthenticated. */
    abstract void refused();

    @Override
    public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier call) {
        var unused = header(request).whenComplete((value, failure) -> {
            if (failure == null) {
                Metadata headers = new Metadata();
                headers.put(AUTHORIZATION, value);
                call.apply(headers);
            } else {
                call.fail(Status.UNAUTHENTICATED.withCause(failure));
            }
        });
    }

    /** Returns a listener whose call ends with the error of its login, if that has failed. */
    <R> ClientCall.Listener<R> watching(ClientCall.Listener<R> listener) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
                if (status.getCode() != Status.Code.UNAUTHENTICATED) {
                    super.onClose(status, trailers);
                    return;
                }
                refused();
                Throwable failure = Objects.requireNonNullElse(status.getCause(), status.asRuntimeException(trailers));
                super.onClose(
                        Status.fromThrowable(failure),
                        Objects.requireNonNullElse(Status.trailersFromThrowable(failure), trailers));
            }
        };
    }
}
