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
 * No candidate hears of a vote that a power loss could still take back: this voter would vote again in the same term,
 * for another one, and there could be two leaders in it. Ratis renames the file with the vote, and does not flush the
 * directory.
 */
final class DurableVotes implements ServerInterceptor {
    private static final String VOTE = "requestVote";

    private final LogNames names;

    private DurableVotes(LogNames names) {
        this.names = names;
    }

    /**
     * What the server is to be built with.
     *
     * @param other that reads along; Ratis takes one customizer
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
                throw new UncheckedIOException(e); // an answer that never comes is no vote
            }
            super.sendMessage(answer);
        }
    }
}
