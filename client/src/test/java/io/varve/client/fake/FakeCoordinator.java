// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import io.grpc.stub.StreamObserver;
import io.varve.client.TopicPartition;
import io.varve.client.fake.FakeGroup.Topic;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.SessionResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** All groups of a fake cluster, whichever node coordinates them. All state is guarded by the cluster. */
public final class FakeCoordinator {
    private static final int HEARTBEAT_INTERVAL_MS = 50;

    private final FakeCluster cluster;
    final Map<String, FakeGroup> groups = new TreeMap<>();
    private final Map<String, StreamObserver<SessionResponse>> sessions = new LinkedHashMap<>();
    private final List<ErrorReason> refusals = new ArrayList<>();
    private final List<ErrorReason> commitRefusals = new ArrayList<>();
    private final List<HeartbeatRequest> heartbeats = new ArrayList<>();
    final List<CommitOffsetsRequest> commits = new ArrayList<>();
    private int node = 1;
    private boolean silent;

    FakeCoordinator(FakeCluster cluster) {
        this.cluster = cluster;
    }

    // ---- for tests ----

    /** Returns a group, and creates it if it does not exist. */
    public FakeGroup group(String id) {
        synchronized (cluster) {
            return groups.computeIfAbsent(id, i -> new FakeGroup(i, HEARTBEAT_INTERVAL_MS, this::topics));
        }
    }

    /** Makes a node the coordinator of all groups; 0 for none. */
    public void moveTo(int newNode) {
        synchronized (cluster) {
            node = newNode;
            breakSessions();
        }
    }

    /** Works like {@link #moveTo}, but the old coordinator leaves its sessions open. */
    public void moveSilentlyTo(int newNode) {
        synchronized (cluster) {
            node = newNode;
            sessions.clear();
        }
    }

    /** Closes all sessions, as a stopping node does. The groups keep their state. */
    public void breakSessions() {
        synchronized (cluster) {
            List<StreamObserver<SessionResponse>> all = List.copyOf(sessions.values());
            sessions.clear();
            all.forEach(StreamObserver::onCompleted);
        }
    }

    /** Sets whether heartbeats are only recorded, and get no response. */
    public void silence(boolean value) {
        synchronized (cluster) {
            silent = value;
        }
    }

    /** Fails the next heartbeats with these errors, one each. */
    public void refuse(ErrorReason... reasons) {
        synchronized (cluster) {
            refusals.addAll(List.of(reasons));
        }
    }

    /** Fails the next commits with these errors, one each. */
    public void refuseCommits(ErrorReason... reasons) {
        synchronized (cluster) {
            commitRefusals.addAll(List.of(reasons));
        }
    }

    /** Removes a member, whose next heartbeat then fails. */
    public void expel(String group, String memberId) {
        synchronized (cluster) {
            group(group).expel(memberId);
            pushAssignments();
        }
    }

    public Set<String> members(String group) {
        synchronized (cluster) {
            return group(group).memberIds();
        }
    }

    /** Returns the committed offset, or -1 if there is none. */
    public long committed(String group, TopicPartition partition) {
        synchronized (cluster) {
            CommittedOffset offset = group(group).offsets.get(partition);
            return offset == null ? -1 : offset.getOffset();
        }
    }

    public void commit(String group, TopicPartition partition, long offset) {
        synchronized (cluster) {
            group(group)
                    .offsets
                    .put(
                            partition,
                            CommittedOffset.newBuilder()
                                    .setTopic(partition.topic())
                                    .setPartition(partition.partition())
                                    .setOffset(offset)
                                    .build());
        }
    }

    /** Returns all heartbeats received so far. */
    public List<HeartbeatRequest> heartbeats() {
        synchronized (cluster) {
            return List.copyOf(heartbeats);
        }
    }

    /** Returns all commit requests received so far. */
    public List<CommitOffsetsRequest> commits() {
        synchronized (cluster) {
            return List.copyOf(commits);
        }
    }

    // ---- for nodes, with the cluster's lock ----

    private List<Topic> topics() {
        return cluster.topics().stream()
                .map(t -> new Topic(t.name, Uuids.toBytes(t.id), t.logs.size()))
                .toList();
    }

    /** Returns the error of a node that is not the coordinator, or null if it is. */
    @Nullable
    Error refusal(int receiver) {
        if (node == 0) {
            return ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "there is no coordinator");
        }
        return receiver == node
                ? null
                : ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, "node " + node + " is").toBuilder()
                        .putMetadata("coordinator", Integer.toString(node))
                        .build();
    }

    @Nullable
    Error commitRefusal() {
        return commitRefusals.isEmpty() ? null : ErrorReasons.error(commitRefusals.remove(0), "as the test wants");
    }

    void heartbeat(int receiver, HeartbeatRequest request, StreamObserver<SessionResponse> session) {
        heartbeats.add(request);
        if (silent) {
            return;
        }
        Error refusal = refusal(receiver);
        if (refusal == null && !refusals.isEmpty()) {
            refusal = ErrorReasons.error(refusals.remove(0), "as the test wants");
        }
        if (refusal == null && sessions.get(request.getMemberId()) != session) {
            group(request.getGroup()).opened(request.getMemberId());
        }
        Object answer = refusal != null ? refusal : group(request.getGroup()).heartbeat(request);
        if (answer instanceof Error error) {
            sessions.remove(request.getMemberId(), session);
            session.onError(ErrorReasons.toStatus(error));
        } else {
            if (request.getMemberEpoch() >= 0) {
                sessions.put(request.getMemberId(), session);
            }
            send(session, (HeartbeatResponse) answer);
        }
        pushAssignments();
    }

    void ended(StreamObserver<SessionResponse> session) {
        sessions.values().remove(session);
    }

    void pushAssignments() {
        for (FakeGroup group : groups.values()) {
            group.share();
            group.news().forEach((member, response) -> {
                StreamObserver<SessionResponse> session = sessions.get(member);
                if (session != null) {
                    send(session, response);
                } else {
                    group.markUnsent(member); // The response to its next heartbeat carries the assignment.
                }
            });
        }
    }

    private static void send(StreamObserver<SessionResponse> session, HeartbeatResponse answer) {
        session.onNext(SessionResponse.newBuilder().setHeartbeat(answer).build());
    }
}
