// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Makes a vote durable before the candidate receives it. Ratis renames the vote file without flushing the directory, so after a power loss this
 * voter could vote twice in one term and allow two leaders.
 */
final class DurableVotes implements ServerInterceptor {
    private static final String VOTE = "requestVote";

    private final LogNames names;

    private DurableVotes(LogNames names) {
        this.names = names;
    }

    /**
     * Returns the server parameters that install all interceptors.
     *
     * @param other an additional interceptor, because Ratis accepts only one customizer
     */
    static Parameters parameters(RequestGate gate, LogNames names, ServerInterceptor other) {
        var parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> builder.intercept(new DurableVotes(names))
                        .intercept(other)
                        .intercept(gate)
                        .intercept(new VotersOnly()));
        return parameters;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return VOTE.equals(call.getMethodDescriptor().getBareMethodName())
                ? next.startCall(new Vote<>(call), headers)
                : next.startCall(call, headers);
    }

    private final class Vote<Q, A> extends SimpleForwardingServerCall<Q, A> {
        Vote(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendMessage(A answer) {
            try {
                names.force();
            } catch (IOException e) {
                throw new UncheckedIOException(e); // Without a response, the vote does not count.
            }
            super.sendMessage(answer);
        }
    }
}
