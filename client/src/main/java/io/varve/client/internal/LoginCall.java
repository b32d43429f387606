// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LoginRequest;
import io.varve.proto.v1.LoginResponse;
import io.varve.proto.v1.LoginServiceGrpc;
import io.varve.transport.CallFailure;
import io.varve.transport.ScramClient;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** One SCRAM exchange with one node. Its callbacks run sequentially and off the event loop, because hashing a password is slow. */
final class LoginCall extends ClientCall.Listener<LoginResponse> {

    private static final long TIMEOUT_SECONDS = 30;

    private final ClientSettings.Login login;
    private final ScramClient scram;
    private final ClientCall<LoginRequest, LoginResponse> call;
    private final CompletableFuture<LoginResponse> result = new CompletableFuture<>();
    private boolean wasChallenged;

    LoginCall(ManagedChannel channel, ClientSettings.Login login, Executor executor) {
        this.login = login;
        this.scram = new ScramClient(login.user(), UUID.randomUUID().toString());
        this.call = channel.newCall(
                LoginServiceGrpc.getLoginMethod(),
                CallOptions.DEFAULT.withExecutor(executor).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    /** Returns the response with the token, or fails with a {@link io.grpc.StatusRuntimeException}. Must be called on the executor. */
    CompletableFuture<LoginResponse> start() {
        call.start(this, new Metadata());
        call.request(2);
        call.sendMessage(LoginRequest.newBuilder()
                .setUser(login.user())
                .setMessage(ByteString.copyFromUtf8(scram.firstMessage()))
                .build());
        return result;
    }

    @Override
    public void onMessage(LoginResponse answer) {
        if (!wasChallenged) {
            wasChallenged = true;
            prove(answer);
        } else if (scram.isProof(answer.getMessage().toByteArray())) {
            result.complete(answer);
        } else {
            giveUp("the node's SCRAM signature is invalid, so it has not proven that it knows this user");
        }
    }

    private void prove(LoginResponse challenge) {
        try {
            String proof = scram.finalMessage(
                    challenge.getMechanism(),
                    challenge.getMessage().toStringUtf8(),
                    login.secret().get());
            call.sendMessage(LoginRequest.newBuilder()
                    .setMessage(ByteString.copyFromUtf8(proof))
                    .build());
            call.halfClose();
        } catch (IllegalArgumentException e) {
            giveUp(String.valueOf(e.getMessage()));
        }
    }

    private void giveUp(String why) {
        fail(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED, why);
        call.cancel(why, null);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (result.isDone()) {
            return;
        }
        StatusRuntimeException failure = status.asRuntimeException(trailers);
        if (ErrorReasons.fromThrowable(failure).isPresent()) {
            result.completeExceptionally(failure);
        } else {
            fail(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, CallFailure.text(failure));
        }
    }

    /** Fails the login with the outcome NOT_APPLIED, because the calls that wait for it were not sent. */
    private void fail(ErrorReason reason, String why) {
        result.completeExceptionally(ErrorReasons.toStatus(ErrorReasons.error(
                reason,
                login.user() + " cannot authenticate: " + why,
                "",
                io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED,
                Map.of())));
    }
}
