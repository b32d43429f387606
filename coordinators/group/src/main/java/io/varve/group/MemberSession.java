// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member whose stream is open. One heartbeat of it is under way at a time: its epoch may change with each answer, and only the node knows the newest.
 * *Confined to the groups' loop.*
 */
final class MemberSession {

    /** Heartbeats that a client may have sent without an answer. */
    static final int UNANSWERED_MAX = 16;

    final GroupClient caller;
    final Consumer<Error> onEnd;
    final String group;
    final String member;
    final String instance;
    /** Of the client, not answered yet; the first one is under way. */
    final Deque<HeartbeatRequest> asked = new ArrayDeque<>();

    private final Consumer<HeartbeatResponse> onHeartbeat;
    private final SentAssignments handedOut = new SentAssignments();
    int epoch;
    long heardMillis;
    long intervalMillis; // 0 until the first response
    boolean underWay;
    boolean hasNews; // the group changed since the last heartbeat began
    boolean ended;

    /** Both callbacks run on the coordinator's loop, and must not block. */
    MemberSession(
            GroupClient caller,
            HeartbeatRequest first,
            Consumer<HeartbeatResponse> onHeartbeat,
            Consumer<Error> onEnd) {
        this.caller = caller;
        this.onHeartbeat = onHeartbeat;
        this.onEnd = onEnd;
        this.group = first.getGroup();
        this.member = first.getMemberId();
        this.instance = first.getInstanceId();
        this.epoch = first.getMemberEpoch();
    }

    void answered(HeartbeatResponse response) {
        epoch = response.getMemberEpoch();
        intervalMillis = response.getHeartbeatIntervalMs();
    }

    void tell(HeartbeatResponse response) {
        onHeartbeat.accept(handedOut.numbered(response));
    }

    /** What to say next for the member; null if there is nothing. */
    @Nullable
    HeartbeatRequest next() {
        HeartbeatRequest own = asked.peekFirst();
        if (own != null) {
            // Those that it sent before it heard of its newest epoch mean the same member.
            if (own.getMemberEpoch() <= 0) {
                return own;
            }
            HeartbeatRequest.Builder present = own.toBuilder().setMemberEpoch(epoch);
            return (own.hasOwned() ? present.setOwned(handedOut.owned(own)) : present).build();
        }
        return hasNews
                ? HeartbeatRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(member)
                        .setInstanceId(instance)
                        .setMemberEpoch(epoch)
                        .build()
                : null;
    }
}
