// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.broker.error.BrokerException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Ends gRPC calls with the broker's responses and failures. */
public final class Replies {
    private Replies() {}

    /**
     * Responds on an executor, for futures that complete on a thread that must not encode messages.
     *
     * @param onCancel runs if the client cancels the call; nothing is sent then
     */
    public static <T> void send(
            CompletableFuture<T> response, StreamObserver<T> observer, Executor executor, Runnable onCancel) {
        if (observer instanceof ServerCallStreamObserver<T> call) {
            call.setOnCancelHandler(onCancel); // This also keeps onNext from throwing after a cancellation.
        }
        var unused = response.whenCompleteAsync(
                (result, failure) -> {
                    if (failure != null) {
                        observer.onError(status(failure));
                    } else {
                        observer.onNext(result);
                        observer.onCompleted();
                    }
                },
                executor);
    }

    public static StatusRuntimeException status(Throwable failure) {
        return BrokerException.unwrap(failure) instanceof StatusRuntimeException status
                ? status
                : ErrorReasons.toStatus(BrokerException.errorOf(failure));
    }

    public static void close(ServerCall<?, ?> call, Error error) {
        close(call, ErrorReasons.toStatus(error));
    }

    static void close(ServerCall<?, ?> call, StatusRuntimeException why) {
        call.close(why.getStatus(), Objects.requireNonNullElseGet(why.getTrailers(), Metadata::new));
    }
}
