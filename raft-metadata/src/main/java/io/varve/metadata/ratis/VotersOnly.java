// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Rejects Ratis' client and admin RPCs on the Raft port. The node makes those calls in process, so no remote call is legitimate. */
final class VotersOnly implements ServerInterceptor {

    private static final String VOTERS = "ratis.grpc.RaftServerProtocolService";

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (VOTERS.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        call.close(Status.PERMISSION_DENIED.withDescription("only voters may connect to this port"), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
