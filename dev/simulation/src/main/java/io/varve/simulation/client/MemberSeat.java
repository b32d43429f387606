// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import com.google.protobuf.ByteString;
import io.varve.proto.Uuids;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.TopicPartitions;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A seat in a group: joins through a stream to the coordinator, says what is read, and hears what is to be read. Knows the protocol and nothing of reading, so
 * that another implementation can take its place. <i>Confined to its machine.</i>
 */
final class MemberSeat {
    /** Whose seat it is. */
    interface Reader {
        /** It has a place under this member id from now on, which was never used before. */
        void seated(String member);

        /** These and no others from now on, by name of their topics; when it returns, all else is given up. */
        void assigned(Map<LogId, String> partitions);

        /** It lost its seat, and gets another one under a new member id. */
        void lost();

        /** It was told something that no member should ever hear. */
        void refused(String why);
    }

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int REBALANCE_MILLIS = 4_000;
    private static final long SILENT_NANOS = 2_500 * NANOS_PER_MILLI;
    private static final int AGAIN_MILLIS = 300;
    private static final long GOODBYE_NANOS = 200 * NANOS_PER_MILLI;
    private static final int LEAVES = -1;
    private static final int LEAVES_FOR_A_WHILE = -2;

    private final ClientHost host;
    private final MemberSetup setup;
    private final Reader reader;
    private Map<LogId, String> reads = new TreeMap<>();
    private String member = "";
    private int epoch;
    private int coordinator; // 0: not known
    private int lives;
    private boolean taken;
    private @Nullable Stream stream;

    MemberSeat(ClientHost host, MemberSetup setup, Reader reader) {
        this.host = host;
        this.setup = setup;
        this.reader = reader;
    }

    String member() {
        return member;
    }

    /** As last heard; 0 before it has joined. */
    int epoch() {
        return epoch;
    }

    /** The node that its stream goes to. */
    int coordinator() {
        return stream == null ? 0 : stream.node;
    }

    /** Joins, under a member id that was never used. */
    void take() {
        taken = true;
        anew();
        dial();
    }

    private void anew() {
        member = "m" + setup.number() + "-" + ++lives;
        epoch = 0;
        reads = new TreeMap<>();
        reader.seated(member);
    }

    /** Says good bye; a static member may say that it comes back. */
    void leave(boolean comesBack) {
        Stream open = stream;
        taken = false;
        stream = null;
        if (open != null && epoch > 0) {
            open.send(HeartbeatRequest.newBuilder().setMemberEpoch(comesBack ? LEAVES_FOR_A_WHILE : LEAVES));
            host.after(GOODBYE_NANOS, open::close);
        } else if (open != null) {
            open.close();
        }
    }

    /** As if the process had died: nobody is told. */
    void vanish() {
        Stream open = stream;
        taken = false;
        stream = null;
        if (open != null) {
            open.close();
        }
    }

    private void dial() {
        int node = coordinator > 0
                ? coordinator
                : setup.nodes().get(host.chance(setup.nodes().size()));
        Stream next = new Stream(node);
        stream = next;
        next.connection = host.connect(node, next);
        host.after(SILENT_NANOS, next::beat);
    }

    /** The stream is of no use any more; another one goes on under the same member id and epoch. */
    private void again(Stream old, int next) {
        if (stream == old) {
            stream = null;
            coordinator = next;
            old.close();
            host.after(NANOS_PER_MILLI * (1 + host.chance(AGAIN_MILLIS)), () -> {
                if (taken && stream == null) {
                    dial();
                }
            });
        }
    }

    private final class Stream implements Connection.Events {
        private final int node;
        private @Nullable Connection connection;
        private long heardNanos = host.nowNanos();
        private long number;
        private long heard; // the last answer that what it owns takes into account
        private int intervalMillis = 500;
        private boolean awaitsAnswer;

        Stream(int node) {
            this.node = node;
        }

        void close() {
            if (connection != null) {
                connection.close();
            }
        }

        void send(HeartbeatRequest.Builder said) {
            if (connection != null) {
                HeartbeatRequest request = said.setGroup(setup.group())
                        .setMemberId(member)
                        .setInstanceId(setup.instance())
                        .setHeard(heard)
                        .build();
                connection.send(++number, new ClientRequest.Heartbeat(request));
                awaitsAnswer = true;
            }
        }

        private void beat() {
            if (stream != this) {
                return;
            }
            if (host.nowNanos() - heardNanos >= SILENT_NANOS) {
                again(this, 0);
                return;
            }
            if (epoch > 0 && !awaitsAnswer) { // Like the Java client, it sends only news while an answer is due.
                send(HeartbeatRequest.newBuilder().setMemberEpoch(epoch));
            }
            host.after(intervalMillis * NANOS_PER_MILLI, this::beat);
        }

        /** The first heartbeat of a stream says everything. */
        @Override
        public void up() {
            if (stream == this) {
                heardNanos = host.nowNanos();
                send(HeartbeatRequest.newBuilder()
                        .setMemberEpoch(epoch)
                        .setRebalanceTimeoutMs(REBALANCE_MILLIS)
                        .setSubscription(GroupSubscription.newBuilder().addAllTopics(setup.topics()))
                        .setOwned(owned()));
            }
        }

        @Override
        public void answered(long of, ClientAnswer answer) {
            if (stream != this) {
                return;
            }
            heardNanos = host.nowNanos();
            if (answer instanceof ClientAnswer.Heartbeat heartbeat) {
                hear(heartbeat.member());
            } else if (answer instanceof ClientAnswer.Refused refused) {
                refused(refused);
            }
        }

        private void hear(HeartbeatResponse response) {
            awaitsAnswer = false;
            epoch = response.getMemberEpoch();
            intervalMillis = response.getHeartbeatIntervalMs();
            coordinator = node;
            heard = response.getNumber();
            if (!response.hasAssignment()) {
                return;
            }
            Map<LogId, String> next = partitions(response.getAssignment());
            if (!next.equals(reads)) {
                reads = next;
                reader.assigned(next);
            }
            // Also when it owned the same before: only now does that say what it has given up.
            send(HeartbeatRequest.newBuilder().setMemberEpoch(epoch).setOwned(owned()));
        }

        private void refused(ClientAnswer.Refused answer) {
            switch (answer.error().reason()) {
                case "NOT_COORDINATOR" ->
                    again(this, Integer.parseInt(answer.error().metadata().getOrDefault("coordinator", "0")));
                case "UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH", "FENCED_INSTANCE_ID" -> {
                    reader.lost();
                    anew();
                    again(this, node);
                }
                case "UNRELEASED_INSTANCE_ID", "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE" ->
                    again(this, node);
                case "NETWORK_EXCEPTION" -> again(this, 0);
                default -> {
                    reader.refused(
                            answer.error().reason() + " " + answer.error().message());
                    again(this, 0);
                }
            }
        }

        @Override
        public void down(String why) {
            again(this, 0);
        }
    }

    private GroupPartitions owned() {
        Map<UUID, List<Integer>> byTopic = new TreeMap<>();
        reads.keySet()
                .forEach(id -> byTopic.computeIfAbsent(id.topicId(), topic -> new ArrayList<>())
                        .add(id.partition()));
        GroupPartitions.Builder owned = GroupPartitions.newBuilder();
        byTopic.forEach((topic, partitions) -> owned.addTopics(
                TopicPartitions.newBuilder().setTopicId(Uuids.toBytes(topic)).addAllPartitions(partitions)));
        return owned.build();
    }

    private static Map<LogId, String> partitions(GroupPartitions assignment) {
        Map<LogId, String> partitions = new TreeMap<>();
        for (TopicPartitions topic : assignment.getTopicsList()) {
            ByteString id = topic.getTopicId();
            topic.getPartitionsList().forEach(p -> partitions.put(new LogId(Uuids.fromBytes(id), p), topic.getTopic()));
        }
        return partitions;
    }
}
