// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.QuorumListener;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Keeps four kinds of requests from Ratis. <i>Thread-safe.</i>
 *
 * <ul>
 *   <li>Requests for another voter. Ratis does not check the recipient, and a node that lost its disk gets its new vote at the address of the old
 *       one, so it would confirm entries under both names.
 *   <li>Requests from the shunned voter (P67). Only leaders and candidates send requests, so it can still follow and vote.
 *   <li>New calls while many are blocked. Ratis writes a new term under its server lock, so on a hung disk every call would keep another thread.
 *   <li>Every request, and every reply, once the voter has failed. Ratis would confirm entries in a term that it could not store.
 * </ul>
 */
final class RequestGate implements ServerInterceptor, QuorumListener {
    static final int MAX_RUNNING = 32;

    private final String name;
    private final Consumer<Throwable> onFullDisk;
    private final AtomicInteger running = new AtomicInteger();
    private volatile int shunned; // volatile: written by the progress monitor, read by gRPC's threads
    private volatile boolean failed; // volatile: written by the thread that fails, read by gRPC's threads

    /** @param onFullDisk receives the failure of a request that found no space, such as for a leader's snapshot */
    RequestGate(String name, Consumer<Throwable> onFullDisk) {
        this.name = name;
        this.onFullDisk = onFullDisk;
    }

    @Override
    public void onFatal(Throwable cause) {
        failed = true;
    }

    /** @param nodeId 0 for none */
    void shun(int nodeId) {
        shunned = nodeId;
    }

    boolean shuns(String voter) {
        int nodeId = shunned;
        return nodeId != 0 && voter.startsWith(nodeId + "_");
    }

    private static @Nullable RaftRpcRequestProto header(Object message) {
        return switch (message) {
            case AppendEntriesRequestProto append -> append.getServerRequest();
            case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
            case RequestVoteRequestProto vote -> vote.getServerRequest();
            case StartLeaderElectionRequestProto transfer -> transfer.getServerRequest();
            default -> null;
        };
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (running.get() >= MAX_RUNNING) {
            close(call, "voter " + name + " has " + MAX_RUNNING + " unfinished requests; check its disk");
            return new ServerCall.Listener<>() {};
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(new Replies<>(call), headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q message) {
                if (refused) {
                    return;
                }
                RaftRpcRequestProto header = header(message);
                String recipient = header == null ? name : header.getReplyId().toStringUtf8();
                String sender = header == null ? "" : header.getRequestorId().toStringUtf8();
                if (!recipient.equals(name)) {
                    refuse("this is voter " + name + ", not " + recipient);
                } else if (failed) {
                    refuse("voter " + name + " has stopped; see its log");
                } else if (!shuns(sender)) {
                    count(() -> super.onMessage(message));
                } else if (message instanceof AppendEntriesRequestProto) {
                    // A leader has two streams, and leaks the other one whenever one fails.
                    call.request(1);
                } else {
                    refuse("voter " + sender + " is stalled, so it may not lead the metadata quorum");
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    count(super::onHalfClose);
                }
            }

            private void refuse(String why) {
                refused = true;
                close(call, why);
            }
        };
    }

    private final class Replies<Q, A> extends SimpleForwardingServerCall<Q, A> {
        Replies(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendMessage(A reply) {
            if (!failed) {
                super.sendMessage(reply);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (RaftSpace.isCauseOf(status.getCause())) {
                onFullDisk.accept(new IOException(status.getCause()));
            }
            super.close(status, trailers);
        }
    }

    private void count(Runnable request) {
        running.incrementAndGet();
        try {
            request.run();
        } finally {
            running.decrementAndGet();
        }
    }

    private static void close(ServerCall<?, ?> call, String why) {
        call.close(Status.UNAVAILABLE.withDescription(why), new Metadata());
    }
}
