// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.proto.v1.CallProperties;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Options;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Calls any unary RPC of {@code varve.v1}, with the retries and the timeout that its options declare. The public admin classes and the
 * {@code varve} command share it. This is not public API. <i>Thread-safe.</i>
 */
public final class AdminMessages {
    private final ClientContext context;
    private final boolean extendsTimeout;

    /** The client's implementation of {@code Admin} provides the instance. */
    public interface Provider {
        AdminMessages messages();
    }

    public AdminMessages(ClientContext context) {
        this(context, true);
    }

    private AdminMessages(ClientContext context, boolean extendsTimeout) {
        this.context = context;
        this.extendsTimeout = extendsTimeout;
    }

    public static AdminMessages of(VarveClient client) {
        return ((Provider) client.admin()).messages();
    }

    /** Returns the exception that the public API would report for an error in a response. */
    public static VarveException exception(Error error) {
        return Exceptions.of(Errors.of(error));
    }

    /** Returns an instance whose calls end at the request timeout, even if the RPC declares a longer minimum. */
    public AdminMessages withinRequestTimeout() {
        return new AdminMessages(context, false);
    }

    /** Calls the RPC with an empty request. */
    public <Q extends Message, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method) {
        return query(method, Function.identity());
    }

    /** Calls the RPC with an empty request, and converts the response. */
    public <Q extends Message, R, T> CompletableFuture<T> query(MethodDescriptor<Q, R> method, Function<R, T> convert) {
        return call(method, method.parseRequest(InputStream.nullInputStream()), convert);
    }

    /** Calls the RPC. The future completes on the client's callback thread, and fails with a {@link VarveException}. */
    public <Q extends Message, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        return context.toUser(send(method, request));
    }

    /** Works like {@link #call(MethodDescriptor, Message)}, with a conversion that must not block. If it throws, the future fails. */
    public <Q extends Message, R, T> CompletableFuture<T> call(
            MethodDescriptor<Q, R> method, Q request, Function<R, T> convert) {
        return toUser(send(method, request), convert);
    }

    /** Calls the RPC. The future completes on an event loop, so it must not be passed to the application. */
    private <Q extends Message, R> CompletableFuture<R> send(MethodDescriptor<Q, R> method, Q request) {
        if (method.isIdempotent()) {
            // This flag is in the generated code. Other options need protobuf's descriptors, which are slow to load.
            return context.cluster().askAny(method, request, true);
        }
        var schema = (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
        CallProperties declared = schema.getMethodDescriptor().getOptions().getExtension(Options.call);
        boolean isPreview = !declared.getIdempotentIf().isEmpty()
                && (boolean)
                        request.getField(request.getDescriptorForType().findFieldByName(declared.getIdempotentIf()));
        Duration minimum = Duration.ofSeconds(extendsTimeout ? declared.getMinTimeoutSeconds() : 0);
        Duration timeout = Collections.max(List.of(minimum, context.settings().requestTimeout()));
        return context.cluster().askAny(method, request, isPreview, timeout);
    }

    /**
     * Calls the RPC until a response is the last one, with which the future completes. One call is in flight at a time.
     *
     * @param next receives each response on the client's callback thread, and returns the next request, or empty to end
     */
    public <Q extends Message, R> CompletableFuture<R> repeat(
            MethodDescriptor<Q, R> method, Q first, Function<R, Optional<Q>> next) {
        var last = new CompletableFuture<R>();
        repeat(method, first, next, last);
        return last;
    }

    /** Composing the steps instead would keep one future for each call of a long poll. */
    private <Q extends Message, R> void repeat(
            MethodDescriptor<Q, R> method, Q request, Function<R, Optional<Q>> next, CompletableFuture<R> last) {
        var unused = call(method, request)
                .thenApply(answer -> {
                    next.apply(answer)
                            .ifPresentOrElse(again -> repeat(method, again, next, last), () -> last.complete(answer));
                    return true;
                })
                .exceptionally(failure -> last.completeExceptionally(ClientContext.asVarveException(failure)));
    }

    /** Returns the converted answer as a future for the application, like those of {@link #call(MethodDescriptor, Message)}. */
    public <R, T> CompletableFuture<T> toUser(CompletableFuture<R> answer, Function<R, T> convert) {
        return context.toUser(answer, convert);
    }
}
