// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.client.internal.producer.TopicView;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import io.varve.simulation.check.GroupEvents;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A program that reads as a member of a group. It goes from the group's position to the end of what is committed, in steps, without looking at records, and
 * commits. Now and then it leaves, dies or hangs, and comes back. <i>Confined to its machine.</i>
 */
public final class SimMember implements MemberSeat.Reader {
    private static final long CALL_TIMEOUT_NANOS = 1_000_000_000;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int STEP_MILLIS = 400;
    private static final int ONE_IN_WHIM = 40;
    private static final int AWAY_MILLIS = 8_000;
    private static final int HANGS_MILLIS = 12_000;
    private static final long UNKNOWN = -1;

    /** A partition that it reads. */
    private static final class Reading {
        final String topic;
        long position = UNKNOWN;
        long committed = UNKNOWN;

        Reading(String topic) {
            this.topic = topic;
        }
    }

    private final ClientHost host;
    private final MemberSetup setup;
    private final GroupEvents events;
    private final NodeCalls calls;
    private final MemberSeat seat;
    private final Map<LogId, Reading> readings = new TreeMap<>();
    private final Map<String, TopicView> topics = new HashMap<>();
    private long commits;
    private boolean there;
    private boolean calm;

    public SimMember(ClientHost host, MemberSetup setup, GroupEvents events) {
        this.host = host;
        this.setup = setup;
        this.events = events;
        this.calls = new NodeCalls(host);
        this.seat = new MemberSeat(host, setup, this);
    }

    public void start() {
        comeBack();
        step();
    }

    /** From now on it stays, or comes back and stays. */
    public void calm() {
        calm = true;
    }

    // ---- its seat

    private void comeBack() {
        there = true;
        seat.take();
    }

    @Override
    public void seated(String member) {
        events.joins(setup.group(), member, setup.topics());
    }

    @Override
    public void assigned(Map<LogId, String> partitions) {
        for (LogId id : new TreeSet<>(readings.keySet())) {
            if (!partitions.containsKey(id)) {
                giveUp(id);
            }
        }
        partitions.forEach((id, topic) -> {
            if (!readings.containsKey(id)) {
                events.takes(setup.group(), seat.member(), id);
                readings.put(id, new Reading(topic));
            }
        });
    }

    private void giveUp(LogId id) {
        readings.remove(id);
        events.givesUp(setup.group(), seat.member(), id);
    }

    @Override
    public void lost() {
        stopReading();
    }

    private void stopReading() {
        new TreeSet<>(readings.keySet()).forEach(this::giveUp);
        events.leaves(setup.group(), seat.member());
    }

    @Override
    public void refused(String why) {
        events.refused(setup.group(), seat.member(), why);
    }

    // ---- what it does

    private void step() {
        if (!calm && there && host.chance(ONE_IN_WHIM) == 0) {
            followWhim();
        } else if (there && !readings.isEmpty()) {
            work();
        }
        host.after(NANOS_PER_MILLI * (1 + host.chance(STEP_MILLIS)), this::step);
    }

    private void followWhim() {
        int whim = host.chance(3);
        if (whim == 0) { // wakes up with everything that it believed
            host.freeze(NANOS_PER_MILLI * (1 + host.chance(HANGS_MILLIS)));
            return;
        }
        stopReading();
        there = false;
        if (whim == 1) {
            seat.leave(!setup.instance().isEmpty() && host.chance(2) == 0);
        } else {
            seat.vanish();
        }
        host.after(NANOS_PER_MILLI * (1 + host.chance(AWAY_MILLIS)), this::comeBack);
    }

    private void work() {
        if (readings.values().stream().anyMatch(reading -> reading.position == UNKNOWN)) {
            findPositions();
            return;
        }
        List<LogId> all = new ArrayList<>(readings.keySet());
        if (host.chance(3) == 0 && readings.values().stream().anyMatch(r -> r.committed < r.position)) {
            commit();
        } else {
            read(all.get(host.chance(all.size())));
        }
    }

    private void findPositions() {
        List<PartitionName> wanted = new ArrayList<>();
        Map<PartitionName, LogId> asked = new HashMap<>();
        readings.forEach((id, reading) -> {
            if (reading.position == UNKNOWN) {
                PartitionName name = PartitionName.newBuilder()
                        .setTopic(reading.topic)
                        .setPartition(id.partition())
                        .build();
                wanted.add(name);
                asked.put(name, id);
            }
        });
        ask(new ClientRequest.Positions(setup.group(), wanted), answer -> {
            if (answer instanceof ClientAnswer.Positions found) {
                for (CommittedOffset one : found.positions()) {
                    LogId id = asked.get(PartitionName.newBuilder()
                            .setTopic(one.getTopic())
                            .setPartition(one.getPartition())
                            .build());
                    Reading reading = id == null ? null : readings.get(id);
                    if (id != null && reading != null && reading.position == UNKNOWN && !one.hasError()) {
                        events.begins(setup.group(), id, one);
                        reading.position = Math.max(0, one.getOffset());
                    }
                }
            }
        });
    }

    private void ask(ClientRequest request, NodeCalls.Done done) {
        int node = seat.coordinator();
        if (node > 0) {
            calls.call(node, request, CALL_TIMEOUT_NANOS, done);
        }
    }

    private void commit() {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroup(setup.group())
                .setMemberId(seat.member())
                .setMemberEpoch(seat.epoch());
        String words = seat.member() + "/" + ++commits;
        List<Runnable> whenStored = new ArrayList<>();
        readings.forEach((id, reading) -> {
            long position = reading.position;
            if (reading.committed < position) {
                request.addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(reading.topic)
                        .setTopicId(Uuids.toBytes(id.topicId()))
                        .setPartition(id.partition())
                        .setOffset(position)
                        .setMetadata(words));
                whenStored.add(() -> reading.committed = Math.max(reading.committed, position));
            }
        });
        ask(new ClientRequest.Commit(request.build()), answer -> {
            if (answer instanceof ClientAnswer.Committed committed) {
                for (int i = 0; i < whenStored.size(); i++) {
                    if (!committed.positions().getResults(i).hasError()) {
                        whenStored.get(i).run();
                    }
                }
            }
        });
    }

    /** Half of the time to the end, else a part of the way. */
    private void read(LogId id) {
        Reading reading = readings.get(id);
        TopicView topic = reading == null ? null : topics.get(reading.topic);
        if (reading == null
                || topic == null
                || !id.topicId().equals(topic.id())
                || id.partition() >= topic.partitions().size()
                || topic.partitions().get(id.partition()).node() == 0) {
            lookUp(reading == null ? setup.topics().get(0) : reading.topic);
            return;
        }
        TopicView.Leader leader = topic.partitions().get(id.partition());
        ClientRequest request = new ClientRequest.Latest(id.topicId(), id.partition(), leader.epoch());
        calls.call(leader.node(), request, CALL_TIMEOUT_NANOS, answer -> {
            if (answer instanceof ClientAnswer.LatestOffset latest) {
                long ahead = Math.max(0, latest.offset() - reading.position);
                reading.position += host.chance(2) == 0 ? ahead : host.chance((int) ahead + 1);
            } else {
                topics.remove(reading.topic);
            }
        });
    }

    private void lookUp(String topic) {
        int node = setup.nodes().get(host.chance(setup.nodes().size()));
        calls.call(node, new ClientRequest.Metadata(topic), CALL_TIMEOUT_NANOS, answer -> {
            if (answer instanceof ClientAnswer.Metadata metadata
                    && metadata.view().error() == null) {
                topics.put(topic, metadata.view());
            }
        });
    }
}
