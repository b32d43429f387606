// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.grpc.PublicServices;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.CallInterceptor;
import io.varve.grpc.call.Replies;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Console;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DecodedValue;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LoginResponse;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.ReadRequest;
import io.varve.transport.http.HttpCall;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Translates an HTTP request into a call of the public API. The call passes the usual interceptor with the browser's address and credentials, so
 * ACLs, quotas and the audit log apply as for any other client. <i>Thread-safe.</i>
 */
public final class ConsoleCalls implements AutoCloseable {
    /** At the deadline, methods return what they have. A call that has not responded after the grace period is cancelled. */
    private static final long DEADLINE_SECONDS = 6;

    /** Creating a topic waits for the leaders of all its partitions. */
    private static final long ACTION_DEADLINE_SECONDS = 20;

    private static final long GRACE_SECONDS = 2;

    /** As JSON, records take several times their bytes of heap. */
    private static final int READ_BYTES = 1 << 20;

    private static final int READ_RECORDS = 5_000;

    private final SteadyTimer deadlines = new SteadyTimer("console-deadlines", TaskWatch.NONE);

    private final String listener;
    private final Authentication authentication;
    private final CallInterceptor interceptor;
    private final ConsoleActions actions;
    private final Map<String, ServerMethodDefinition<?, ?>> methods;

    public ConsoleCalls(
            String listener,
            PublicServices services,
            Authentication authentication,
            CallInterceptor interceptor,
            ConsoleActions actions) {
        List<ServerServiceDefinition> all = services.definitions();
        this.listener = listener;
        this.authentication = authentication;
        this.interceptor = interceptor;
        this.actions = actions;
        this.methods = all.stream()
                .flatMap(service -> service.getMethods().stream())
                .filter(method -> kind(method.getMethodDescriptor()) != Console.CONSOLE_NONE)
                .collect(Collectors.toUnmodifiableMap(ConsoleCalls::name, method -> method));
    }

    /** Returns how the console offers a method, regardless of whether actions are enabled. */
    Console kind(String name) {
        ServerMethodDefinition<?, ?> method = methods.get(name);
        return method == null ? Console.CONSOLE_NONE : kind(method.getMethodDescriptor());
    }

    static Console kind(MethodDescriptor<?, ?> method) {
        Console declared = method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                ? schema.getMethodDescriptor()
                        .getOptions()
                        .getExtension(Options.call)
                        .getConsole()
                : Console.CONSOLE_UNSPECIFIED;
        return declared == Console.CONSOLE_UNSPECIFIED ? Console.CONSOLE_NONE : declared;
    }

    private static String name(ServerMethodDefinition<?, ?> method) {
        return String.valueOf(method.getMethodDescriptor().getBareMethodName());
    }

    /** Makes the call and waits for its response. If the call fails, this throws its status. */
    Message call(String name, String json, HttpCall from, @Nullable String authorization) {
        if (name.equals("Login")) {
            return login(from);
        }
        if (name.equals("Logout")) {
            // Only the node that has issued a token accepts it.
            authentication.revokeToken(String.valueOf(from.header("Authorization"))
                    .replaceFirst("(?i)^varve ", "")
                    .strip());
            return Empty.getDefaultInstance();
        }
        ServerMethodDefinition<?, ?> method = methods.get(name);
        if (method == null || (kind(name) == Console.CONSOLE_ACTION && !actions.isEnabled())) {
            throw Status.UNIMPLEMENTED
                    .withDescription("the console does not offer this method; use the varve command or the gRPC API")
                    .asRuntimeException();
        }
        Message response = run(method, json, from, authorization);
        return response instanceof DecodeValuesResponse decoded ? bounded(decoded) : response;
    }

    /** Escaping can make decoded text six times as large, so it has the limit of a read. The page asks for the rest. */
    static DecodeValuesResponse bounded(DecodeValuesResponse all) {
        DecodeValuesResponse.Builder kept = DecodeValuesResponse.newBuilder();
        int characters = 0;
        for (DecodedValue value : all.getValuesList()) {
            int length = value.getJson().length();
            if (length > READ_BYTES) {
                String why = "the JSON has %d characters, and the console's limit is %d; use varve consume --decode"
                        .formatted(length, READ_BYTES);
                kept.addValues(value.toBuilder()
                        .clearJson()
                        .setError(ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, why)));
            } else if (characters + length <= READ_BYTES) {
                kept.addValues(value);
                characters += length;
            } else {
                break;
            }
        }
        return kept.build();
    }

    /** Exchanges a password for a token, so that the page need not keep the password. */
    private LoginResponse login(HttpCall from) {
        InetAddress address = from.remote().getAddress();
        var connection = new Authentication.HttpConnection(
                new Origin(listener, address), address.isLoopbackAddress(), from.tls(), true);
        String header = from.header("Authorization");
        // If a token could be exchanged for another, a login would never expire.
        if (header == null || !header.toLowerCase(Locale.ROOT).startsWith("basic ")) {
            throw invalid("a login requires a user name and password in an Authorization: Basic header");
        }
        return authentication
                .issueToken(await(authentication.byHeader(header, connection), DEADLINE_SECONDS))
                .build();
    }

    private <Q, A> Message run(
            ServerMethodDefinition<Q, A> method, String json, HttpCall from, @Nullable String authorization) {
        Q request = parse(method.getMethodDescriptor(), json);
        Metadata headers = new Metadata();
        if (authorization != null) {
            headers.put(CallInterceptor.AUTHORIZATION, authorization);
        }
        SingleCall<Q, A> call = new SingleCall<>(method.getMethodDescriptor(), from);
        boolean isAction = kind(method.getMethodDescriptor()) == Console.CONSOLE_ACTION;
        long seconds = isAction ? ACTION_DEADLINE_SECONDS : DEADLINE_SECONDS;
        ServerCallHandler<Q, A> authenticated = (admitted, metadata) -> {
            if (isAction) {
                Caller caller = CallContext.caller();
                var unused = call.answer.whenComplete(
                        (response, failure) -> actions.ended(caller, (Message) request, response, failure));
            }
            return method.getServerCallHandler().startCall(admitted, metadata);
        };
        Context.CancellableContext context = Context.ROOT.withDeadlineAfter(seconds, TimeUnit.SECONDS, deadlines);
        Context before = context.attach();
        try {
            ServerCall.Listener<Q> handler = interceptor.interceptCall(call, headers, authenticated);
            try {
                handler.onMessage(request);
                handler.onHalfClose();
                return (Message) await(call.answer, seconds);
            } finally {
                if (call.answer.cancel(false)) {
                    handler.onCancel();
                } else {
                    handler.onComplete();
                }
            }
        } finally {
            context.detachAndCancel(before, null);
        }
    }

    private static <Q> Q parse(MethodDescriptor<Q, ?> method, String json) {
        Message.Builder request = ((Message) method.parseRequest(InputStream.nullInputStream())).toBuilder();
        try {
            JsonFormat.parser().merge(json, request);
        } catch (IOException e) {
            throw invalid("the request is not valid JSON for a "
                    + request.getDescriptorForType().getName() + ": " + e.getMessage());
        }
        if (request instanceof ReadRequest.Builder read) {
            read.setMaxBytes(Math.min(read.getMaxBytes(), READ_BYTES))
                    .setMaxRecords(Math.min(read.getMaxRecords(), READ_RECORDS));
        }
        return method.parseRequest(request.build().toByteString().newInput());
    }

    private static <T> T await(CompletableFuture<T> answer, long deadlineSeconds) {
        long seconds = deadlineSeconds + GRACE_SECONDS;
        try {
            return answer.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw Replies.status(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            throw ErrorReasons.toStatus(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "the request timed out after " + seconds + " s"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.UNAVAILABLE
                    .withDescription("the node is shutting down")
                    .asRuntimeException();
        }
    }

    private static StatusRuntimeException invalid(String why) {
        return ErrorReasons.toStatus(ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, why));
    }

    @Override
    public void close() {
        deadlines.shutdownNow();
    }

    /** Stands in for the gRPC transport of a unary call. */
    private static final class SingleCall<Q, A> extends ServerCall<Q, A> {
        private final MethodDescriptor<Q, A> method;
        private final Attributes attributes;
        private final CompletableFuture<A> answer = new CompletableFuture<>();
        private volatile @Nullable A sent; // volatile: handlers answer on any thread

        SingleCall(MethodDescriptor<Q, A> method, HttpCall from) {
            this.method = method;
            this.attributes = Attributes.newBuilder()
                    .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, from.remote())
                    .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, from.local())
                    .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, from.tls())
                    .build();
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {
            sent = message;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (status.isOk()) {
                answer.complete(sent);
            } else {
                answer.completeExceptionally(status.asRuntimeException(trailers));
            }
        }

        @Override
        public boolean isCancelled() {
            return answer.isCancelled();
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }
    }
}
