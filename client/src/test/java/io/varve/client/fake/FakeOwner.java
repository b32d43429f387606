// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.StreamObserver;
import io.varve.proto.v1.DelegateOwnerRequest;
import io.varve.proto.v1.DelegateOwnerResponse;
import io.varve.proto.v1.OwnerServiceGrpc;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Delegates the owner login, and records the authorization headers of the calls that it intercepts. */
public final class FakeOwner extends OwnerServiceGrpc.OwnerServiceImplBase implements ServerInterceptor {
    public final Set<String> headers = ConcurrentHashMap.newKeySet();

    @Override
    public void delegateOwner(DelegateOwnerRequest request, StreamObserver<DelegateOwnerResponse> client) {
        reply(
                client,
                DelegateOwnerResponse.newBuilder()
                        .setToken("for-" + request.getNodeId())
                        .setLifetimeMs(3_600_000)
                        .build());
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
        headers.add(String.valueOf(metadata.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER))));
        return next.startCall(call, metadata);
    }
}
