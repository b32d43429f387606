// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.grpc.stub.StreamObserver;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import java.util.UUID;

/** A group member that accepts each assignment at once. */
final class GroupMemberStream implements StreamObserver<SessionResponse> {
    private final String group;
    private final String member = UUID.randomUUID().toString();
    private final StreamObserver<SessionRequest> node;
    private GroupPartitions owned = GroupPartitions.getDefaultInstance(); // guarded by this
    private int epoch; // guarded by this
    private long lastResponseNumber; // guarded by this
    private String end = ""; // guarded by this

    GroupMemberStream(TestNode at, String group, String... topics) {
        this.group = group;
        this.node = GroupServiceGrpc.newStub(at.channel()).session(this);
        node.onNext(SessionRequest.newBuilder()
                .setHeartbeat(heartbeat()
                        .setRebalanceTimeoutMs(30_000)
                        .setSubscription(GroupSubscription.newBuilder().addAllTopics(java.util.List.of(topics))))
                .build());
    }

    private synchronized HeartbeatRequest.Builder heartbeat() {
        return HeartbeatRequest.newBuilder()
                .setGroup(group)
                .setMemberId(member)
                .setMemberEpoch(epoch)
                .setHeard(lastResponseNumber)
                .setOwned(owned);
    }

    @Override
    public void onNext(SessionResponse response) {
        HeartbeatResponse heartbeat = response.getHeartbeat();
        synchronized (this) {
            epoch = heartbeat.getMemberEpoch();
            lastResponseNumber = heartbeat.getNumber();
            if (!heartbeat.hasAssignment()) {
                return;
            }
            owned = heartbeat.getAssignment();
            sendHeartbeat(); // A test that sees the assignment may leave at once, and the stream is not thread-safe.
        }
    }

    void sendHeartbeat() {
        node.onNext(SessionRequest.newBuilder().setHeartbeat(heartbeat()).build());
    }

    void leave() {
        node.onNext(SessionRequest.newBuilder()
                .setHeartbeat(heartbeat().setMemberEpoch(-1))
                .build());
        node.onCompleted();
    }

    /** Breaks the stream without leaving the group. */
    void breakOff() {
        node.onError(new IllegalStateException("broken off"));
    }

    @Override
    public synchronized void onError(Throwable t) {
        end = ErrorReasons.fromThrowable(t)
                .map(error -> ErrorReasons.name(error.getReason()) + " " + error.getMetadataMap())
                .orElse(String.valueOf(t.getMessage()));
    }

    @Override
    public synchronized void onCompleted() {
        end = "completed";
    }

    synchronized String end() {
        return end;
    }

    String id() {
        return member;
    }

    synchronized int epoch() {
        return epoch;
    }

    synchronized int partitions() {
        return owned.getTopicsList().stream()
                .mapToInt(topic -> topic.getPartitionsCount())
                .sum();
    }
}
