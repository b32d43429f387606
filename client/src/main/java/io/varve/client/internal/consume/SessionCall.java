// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.Connections;
import io.varve.client.internal.Errors;
import io.varve.client.internal.NodeAddress;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import org.jspecify.annotations.Nullable;

/** One session with a coordinator. <i>Guarded by its membership</i>, except for the listener's methods, which only forward events. */
final class SessionCall extends ClientCall.Listener<SessionResponse> {
    /** Receives the session's events on an event loop. */
    interface Events {
        void answered(int session, HeartbeatResponse answer);

        void ended(int session, NodeAddress address, ErrorDetails error);
    }

    final NodeAddress address;
    private final int session;
    private final Events events;
    private @Nullable ClientCall<SessionRequest, SessionResponse> call;

    SessionCall(int session, NodeAddress address, Events events) {
        this.session = session;
        this.address = address;
        this.events = events;
    }

    void open(Connections connections, HeartbeatRequest first) {
        ClientCall<SessionRequest, SessionResponse> started =
                connections.start(address, GroupServiceGrpc.getSessionMethod(), CallOptions.DEFAULT, this);
        call = started;
        started.request(Integer.MAX_VALUE);
        send(first);
    }

    void send(HeartbeatRequest heartbeat) {
        ClientCall<SessionRequest, SessionResponse> started = call;
        if (started != null) {
            started.sendMessage(
                    SessionRequest.newBuilder().setHeartbeat(heartbeat).build());
        }
    }

    void cancel() {
        ClientCall<SessionRequest, SessionResponse> started = call;
        if (started != null) {
            started.cancel("the consumer closed the session", null);
        }
    }

    @Override
    public void onMessage(SessionResponse message) {
        events.answered(session, message.getHeartbeat());
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        String what = "Session at " + address;
        events.ended(session, address, Errors.ended(status, trailers, what, Outcome.NOT_APPLIED));
    }
}
