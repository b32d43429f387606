// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.grpc.call.StreamMailbox;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import org.jspecify.annotations.Nullable;

/**
 * One {@code Session} call. What the coordinator says is framed on an event loop, never on the loop that all groups live on. Requests come one after
 * another; answers are confined to the stream's event loop.
 */
final class MemberStream implements StreamObserver<SessionRequest> {
    /** Told once when the stream is over. */
    interface EndOfStream {
        void ended(MemberStream stream);
    }

    private record Said(
            @Nullable HeartbeatResponse heartbeat, @Nullable Error end) {}

    private final GroupCoordinator coordinator;
    private final GroupCalls calls;
    private final GroupClient caller;
    private final StreamObserver<SessionResponse> client;
    private final StreamMailbox<Said> mailbox;
    private final EndOfStream onEnd;
    private GroupCoordinator.@Nullable Session session; // only of those who bring requests
    private String group = "";
    private boolean over; // only on the event loop

    MemberStream(
            GroupCoordinator coordinator,
            GroupCalls calls,
            GroupClient caller,
            StreamObserver<SessionResponse> client,
            EventLoopGroup workers,
            EndOfStream onEnd) {
        this.coordinator = coordinator;
        this.calls = calls;
        this.caller = caller;
        this.client = client;
        this.mailbox = new StreamMailbox<>(workers, this::send);
        this.onEnd = onEnd;
    }

    @Override
    public void onNext(SessionRequest request) {
        HeartbeatRequest heartbeat = request.getHeartbeat();
        GroupCoordinator.Session open = session;
        if (open != null) {
            open.heartbeat(heartbeat);
            return;
        }
        group = heartbeat.getGroup();
        Error refusal = calls.refusal(group);
        if (refusal != null) {
            end(refusal);
            return;
        }
        session = coordinator.open(caller, heartbeat, response -> mailbox.leave(new Said(response, null)), this::end);
    }

    private void end(Error error) {
        mailbox.leave(new Said(null, calls.withCoordinator(error, group)));
    }

    @Override
    public void onError(Throwable broken) {
        close();
    }

    @Override
    public void onCompleted() {
        close();
        mailbox.later(() -> {
            if (!over) {
                over = true;
                client.onCompleted();
            }
        });
    }

    private void close() {
        GroupCoordinator.Session open = session;
        if (open != null) {
            open.close();
        }
        onEnd.ended(this);
    }

    private void send() {
        for (Said said = mailbox.poll(); said != null; said = mailbox.poll()) {
            if (over) {
                continue;
            }
            if (said.heartbeat() != null) {
                client.onNext(SessionResponse.newBuilder()
                        .setHeartbeat(said.heartbeat())
                        .build());
                if (said.heartbeat().getMemberEpoch() < 0) { // it has left; who joins again opens a new stream
                    over = true;
                    client.onCompleted();
                    onEnd.ended(this);
                }
            } else if (said.end() != null) {
                over = true;
                client.onError(ErrorReasons.toStatus(said.end()));
                onEnd.ended(this);
            }
        }
    }

    /** The node shuts down. Any thread. */
    void shutDown() {
        end(ErrorReasons.error(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the node shuts down"));
    }
}
