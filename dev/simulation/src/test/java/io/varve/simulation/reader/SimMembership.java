// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.internal.group.MemberAction;
import io.varve.client.internal.group.MemberCore;
import io.varve.client.internal.group.MemberSettings;
import io.varve.client.internal.position.Commit;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.proto.v1.CommitOffsetsRequest;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** One process's connection to its group: the real {@link MemberCore}, and commits that are sent one at a time, as the client sends them. */
final class SimMembership {
    static final long MAX_POLL_NANOS = 8 * ReaderRun.SECOND;

    private record Pending(String member, Commit commit, Consumer<Boolean> done) {}

    final MemberCore core;
    private final ReaderRun run;
    private final Map<Integer, GroupCoordinator.Session> sessions = new HashMap<>();
    private final ArrayDeque<Pending> commits = new ArrayDeque<>();
    private long arrivalNanos;
    boolean isDead;

    SimMembership(ReaderRun run) {
        this.run = run;
        this.core = new MemberCore(
                new MemberSettings(GroupHost.GROUP, "", "", MAX_POLL_NANOS, 3_600 * ReaderRun.SECOND),
                () -> "m" + run.nextId());
    }

    /** Holds back all messages, as a partition of the network does. */
    void cutOff(long nanos) {
        arrivalNanos = Math.max(arrivalNanos, run.now() + nanos);
    }

    /** Delivers a message after the earlier ones. A request arrives even if its sender has died. */
    void send(Runnable request) {
        arrivalNanos = Math.max(arrivalNanos + 1, run.now() + run.delay());
        run.after(arrivalNanos - run.now(), request);
    }

    void reply(Runnable answer) {
        send(() -> {
            if (!isDead) {
                answer.run();
            }
        });
    }

    void perform(List<MemberAction> actions) {
        GroupCoordinator coordinator = run.host.coordinator;
        for (MemberAction action : actions) {
            if (action instanceof MemberAction.Open open) {
                send(() -> sessions.put(
                        open.session(),
                        coordinator.open(
                                GroupClient.NODE,
                                open.first(),
                                answer -> reply(() -> perform(core.answered(open.session(), answer, run.now()))),
                                error -> reply(() ->
                                        perform(core.ended(open.session(), GroupHost.details(error), run.now()))))));
            } else if (action instanceof MemberAction.Send heartbeat) {
                send(() -> sessions.get(heartbeat.session()).heartbeat(heartbeat.heartbeat()));
            } else if (action instanceof MemberAction.Close close) {
                send(() -> sessions.remove(close.session()).close());
            } else if (action instanceof MemberAction.Leave leave) {
                send(() -> coordinator.heartbeat(GroupClient.NODE, leave.heartbeat()));
            }
        }
    }

    CommitOffsetsRequest.Builder request(Commit commit) {
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(GroupHost.GROUP)
                .setMemberId(core.memberId())
                .setMemberEpoch(core.epoch());
        commit.positions()
                .forEach((partition, position) -> request.addOffsetsBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setTopicId(position.topicId())
                        .setOffset(position.offset())
                        .setLeaderEpoch(position.leaderEpoch()));
        return request;
    }

    boolean isCommitting() {
        return !commits.isEmpty();
    }

    /** Reports the outcome after those of all earlier commits. */
    void commit(String member, Commit commit, Consumer<Boolean> done) {
        commits.add(new Pending(member, commit, done));
        if (commits.size() == 1) {
            attempt();
        }
    }

    private void attempt() {
        Pending next = commits.getFirst();
        if (next.commit().isEmpty()
                || !next.member().equals(core.memberId())
                || !next.commit().positions().keySet().stream().allMatch(core::holds)) {
            reply(() -> finish(false));
            return;
        }
        CommitOffsetsRequest request = request(next.commit()).build();
        send(() -> run.host.commit(
                request,
                isStored -> reply(() -> {
                    if (!isStored && request.getMemberEpoch() != core.epoch()) {
                        attempt(); // The epoch was stale.
                    } else {
                        finish(isStored && !run.losesAnswer());
                    }
                })));
    }

    private void finish(boolean isStored) {
        Pending done = commits.remove();
        if (isStored) {
            done.commit().stored();
        }
        if (isCommitting()) {
            attempt();
        }
        done.done().accept(isStored);
    }
}
