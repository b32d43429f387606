// SPDX-License-Identifier: Apache-2.0
package io.varve.node.access;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.kafka.port.Origin;
import io.varve.kafka.wire.ScramProof;
import io.varve.metadata.access.UserImage;
import io.varve.proto.v1.LoginRequest;
import io.varve.proto.v1.LoginResponse;
import io.varve.proto.v1.LoginServiceGrpc;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** {@code varve.v1.LoginService}. <i>Thread-safe.</i> */
public final class LoginGrpcService extends LoginServiceGrpc.LoginServiceImplBase {

    private final Passwords passwords;
    private final Tokens tokens;

    public LoginGrpcService(Passwords passwords, Tokens tokens) {
        this.passwords = passwords;
        this.tokens = tokens;
    }

    @Override
    public StreamObserver<LoginRequest> login(StreamObserver<LoginResponse> client) {
        ((ServerCallStreamObserver<LoginResponse>) client).setOnCancelHandler(() -> {}); // a late answer is dropped
        return new Conversation(client, Rights.current().from());
    }

    /** Requests come one after another. */
    private final class Conversation implements StreamObserver<LoginRequest> {

        private final StreamObserver<LoginResponse> client;
        private final Origin from;
        private @Nullable ScramProof proof;
        private String name = "";
        private boolean isOver;

        Conversation(StreamObserver<LoginResponse> client, Origin from) {
            this.client = client;
            this.from = from;
        }

        @Override
        public void onNext(LoginRequest request) {
            if (isOver) {
                return;
            }
            if (proof == null) {
                name = request.getUser();
                proof = new ScramProof(passwords.strongest(name), passwords::challenge);
            }
            Optional<byte[]> reply = proof.next(request.getMessage().toByteArray());
            if (reply.isEmpty() || !proof.claimed().equals(name)) {
                fail();
                return;
            }
            var response = LoginResponse.newBuilder()
                    .setMechanism(proof.mechanism().word())
                    .setMessage(ByteString.copyFrom(reply.get()));
            Optional<UserImage> proven = proof.proven();
            if (proven.isEmpty()) {
                client.onNext(response.build());
                return;
            }
            isOver = true;
            var unused = passwords.turn(name, from).thenRun(() -> {
                client.onNext(response.setToken(tokens.issue(proven.get()))
                        .setLifetimeMs(Tokens.LIFETIME.toMillis())
                        .build());
                client.onCompleted();
            });
        }

        @Override
        public void onCompleted() {
            if (!isOver) {
                fail();
            }
        }

        @Override
        public void onError(Throwable broken) {
            isOver = true;
        }

        private void fail() {
            isOver = true;
            var unused = passwords.failed(name, from).thenRun(() -> client.onError(Authenticator.wrongPassword(name)));
        }
    }
}
