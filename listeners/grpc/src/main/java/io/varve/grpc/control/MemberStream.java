// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.group.GroupSession;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.StreamMailbox;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import java.util.function.Consumer;

/**
 * One {@code Session} call. Requests arrive one at a time. Responses are encoded on the stream's event loop, never on the coordinator's
 * loop, which all groups share.
 */
final class MemberStream implements StreamObserver<SessionRequest> {

    private final StreamObserver<SessionResponse> client;
    private final StreamMailbox<Runnable> mailbox;
    private final Consumer<MemberStream> onEnd;
    private final GroupSession session;
    private boolean ended; // confined to the event loop

    MemberStream(
            GroupOperations groups,
            Caller caller,
            StreamObserver<SessionResponse> client,
            EventLoopGroup workers,
            Consumer<MemberStream> onEnd) {
        this.client = client;
        this.mailbox = new StreamMailbox<>(workers, this::drain);
        this.onEnd = onEnd;
        this.session = groups.session(caller, response -> mailbox.leave(() -> send(response)), this::fail);
    }

    @Override
    public void onNext(SessionRequest request) {
        session.accept(request);
    }

    @Override
    public void onError(Throwable broken) {
        session.close();
        onEnd.accept(this);
    }

    @Override
    public void onCompleted() {
        session.close();
        mailbox.leave(() -> end(client::onCompleted));
    }

    /** May be called on any thread. */
    void shutDown() {
        fail(ErrorReasons.error(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the node is shutting down"));
    }

    private void fail(Error error) {
        mailbox.leave(() -> end(() -> client.onError(ErrorReasons.toStatus(error))));
    }

    private void drain() {
        for (Runnable event = mailbox.poll(); event != null; event = mailbox.poll()) {
            if (!ended) {
                event.run();
            }
        }
    }

    private void send(HeartbeatResponse response) {
        client.onNext(SessionResponse.newBuilder().setHeartbeat(response).build());
        if (response.getMemberEpoch() < 0) { // The member has left, and opens a new stream if it joins again.
            end(client::onCompleted);
        }
    }

    private void end(Runnable closeCall) {
        ended = true;
        onEnd.accept(this);
        closeCall.run();
    }
}
