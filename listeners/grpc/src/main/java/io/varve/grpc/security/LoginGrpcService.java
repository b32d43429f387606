// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.security;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.broker.security.ScramExchange;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LoginRequest;
import io.varve.proto.v1.LoginResponse;
import io.varve.proto.v1.LoginServiceGrpc;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code varve.v1.LoginService}. <i>Thread-safe.</i> */
public final class LoginGrpcService extends LoginServiceGrpc.LoginServiceImplBase {
    private final Authentication authentication;

    public LoginGrpcService(Authentication authentication) {
        this.authentication = authentication;
    }

    @Override
    public StreamObserver<LoginRequest> login(StreamObserver<LoginResponse> client) {
        ((ServerCallStreamObserver<LoginResponse>) client).setOnCancelHandler(() -> {}); // A late reply is dropped.
        return new LoginStream(client, CallContext.caller().origin());
    }

    /** gRPC delivers the requests of a stream one at a time. */
    private final class LoginStream implements StreamObserver<LoginRequest> {
        private static final int ROUND_TRIPS = 2;

        private final StreamObserver<LoginResponse> client;
        private final Origin origin;
        private CompletableFuture<?> replied = CompletableFuture.completedFuture(null);
        private @Nullable ScramExchange exchange;
        private String user = "";
        private int requests;

        LoginStream(StreamObserver<LoginResponse> client, Origin origin) {
            this.client = client;
            this.origin = origin;
        }

        @Override
        public void onNext(LoginRequest request) {
            if (exchange == null) {
                user = request.getUser();
                exchange = authentication.scram(user, origin);
            }
            if (requests++ >= ROUND_TRIPS) {
                return;
            }
            ScramExchange scram = exchange;
            String message = Authentication.wrongPassword(user);
            // After a failure, the chain skips the remaining request.
            replied = replied.thenCompose(previous -> scram.next(
                            request.getMessage().toByteArray())
                    .whenComplete((reply, failure) -> {
                        if (failure == null) {
                            send(scram, reply);
                        } else {
                            client.onError(Replies.status(
                                    new BrokerException(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED, message)));
                        }
                    }));
        }

        private void send(ScramExchange scram, ScramExchange.Reply reply) {
            Caller caller = reply.caller();
            client.onNext((caller == null ? LoginResponse.newBuilder() : authentication.issueToken(caller))
                    .setMechanism(scram.mechanism().word())
                    .setMessage(ByteString.copyFrom(reply.message()))
                    .build());
            if (caller != null) {
                client.onCompleted();
            }
        }

        /** A client that stops early has failed its login. */
        @Override
        public void onCompleted() {
            onNext(LoginRequest.getDefaultInstance());
        }

        @Override
        public void onError(Throwable cancelled) {}
    }
}
