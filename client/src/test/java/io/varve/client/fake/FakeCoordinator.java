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

/** All groups of a fake cluster, whichever node looks after them. All state is guarded by the cluster. */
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

    /** Made if it is not there. */
    public FakeGroup group(String id) {
        synchronized (cluster) {
            return groups.computeIfAbsent(id, i -> new FakeGroup(i, HEARTBEAT_INTERVAL_MS, this::topics));
        }
    }

    /** Another node looks after all groups from now on; 0 for none. */
    public void moveTo(int newNode) {
        synchronized (cluster) {
            node = newNode;
            breakSessions();
        }
    }

    /** As {@link #moveTo}, but the old coordinator leaves its sessions open. */
    public void moveSilentlyTo(int newNode) {
        synchronized (cluster) {
            node = newNode;
            sessions.clear();
        }
    }

    /** Ends all sessions, as a node does that goes away; the groups forget nothing. */
    public void breakSessions() {
        synchronized (cluster) {
            List<StreamObserver<SessionResponse>> all = List.copyOf(sessions.values());
            sessions.clear();
            all.forEach(StreamObserver::onCompleted);
        }
    }

    /** Hears heartbeats from now on, and answers none, or goes on answering. */
    public void silence(boolean value) {
        synchronized (cluster) {
            silent = value;
        }
    }

    /** The next heartbeats end in these errors, one each. */
    public void refuse(ErrorReason... reasons) {
        synchronized (cluster) {
            refusals.addAll(List.of(reasons));
        }
    }

    /** The next commits end in these errors, one each. */
    public void refuseCommits(ErrorReason... reasons) {
        synchronized (cluster) {
            commitRefusals.addAll(List.of(reasons));
        }
    }

    /** Forgets a member, which hears of it by its next heartbeat. */
    public void expel(String group, String memberId) {
        synchronized (cluster) {
            group(group).expel(memberId);
            tellNews();
        }
    }

    public Set<String> members(String group) {
        synchronized (cluster) {
            return group(group).memberIds();
        }
    }

    /** Where the group has got to; -1 for nowhere. */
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

    /** All that were heard so far. */
    public List<HeartbeatRequest> heartbeats() {
        synchronized (cluster) {
            return List.copyOf(heartbeats);
        }
    }

    /** All that were asked for so far. */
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

    /** Why a node does not answer for a group; null if it does. */
    @Nullable
    Error refusal(int asked) {
        if (node == 0) {
            return ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "there is no coordinator");
        }
        return asked == node
                ? null
                : ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, "node " + node + " is").toBuilder()
                        .putMetadata("coordinator", Integer.toString(node))
                        .build();
    }

    @Nullable
    Error commitRefusal() {
        return commitRefusals.isEmpty() ? null : ErrorReasons.error(commitRefusals.remove(0), "as the test wants");
    }

    void heartbeat(int asked, HeartbeatRequest request, StreamObserver<SessionResponse> session) {
        heartbeats.add(request);
        if (silent) {
            return;
        }
        Error refusal = refusal(asked);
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
        tellNews();
    }

    void ended(StreamObserver<SessionResponse> session) {
        sessions.values().remove(session);
    }

    void tellNews() {
        for (FakeGroup group : groups.values()) {
            group.share();
            group.news().forEach((member, news) -> {
                StreamObserver<SessionResponse> session = sessions.get(member);
                if (session != null) {
                    send(session, news);
                } else {
                    group.hasNotHeard(member); // by its next heartbeat then
                }
            });
        }
    }

    private static void send(StreamObserver<SessionResponse> session, HeartbeatResponse answer) {
        session.onNext(SessionResponse.newBuilder().setHeartbeat(answer).build());
    }
}
