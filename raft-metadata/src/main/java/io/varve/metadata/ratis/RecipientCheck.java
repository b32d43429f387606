// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Refuses what is meant for another voter. Ratis does not look whom a message is for, and a node that lost its disk gets its new vote at
 * the address of the old one: it would confirm entries under both names, and have the log before it was sent any under its own.
 */
final class RecipientCheck implements ServerInterceptor {

    private final String name;

    RecipientCheck(String name) {
        this.name = name;
    }

    private String of(Object message) {
        if (message instanceof AppendEntriesRequestProto append) {
            return append.getServerRequest().getReplyId().toStringUtf8();
        } else if (message instanceof InstallSnapshotRequestProto snapshot) {
            return snapshot.getServerRequest().getReplyId().toStringUtf8();
        } else if (message instanceof RequestVoteRequestProto vote) {
            return vote.getServerRequest().getReplyId().toStringUtf8();
        }
        return name;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q message) {
                if (!refused && !of(message).equals(name)) {
                    refused = true;
                    call.close(
                            Status.UNAVAILABLE.withDescription("this is voter " + name + ", not " + of(message)),
                            new Metadata());
                }
                if (!refused) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }
}
