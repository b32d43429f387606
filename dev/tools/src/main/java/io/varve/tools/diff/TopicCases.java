// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopicCollection;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignmentCollection;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;

/** Topics that are made, grow, and are deleted. */
final class TopicCases extends Cases {
    TopicCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        names();
        counts();
        assignments();
        partitions();
        deletion();
    }

    private static CreatableTopic topic(String name, int partitions, int replicas) {
        return new CreatableTopic()
                .setName(name)
                .setNumPartitions(partitions)
                .setReplicationFactor((short) replicas);
    }

    private void names() throws Exception {
        for (String name : List.of("", ".", "..", "a b", "a/b", "ä", "a".repeat(250))) {
            say("create topic named " + (name.length() > 9 ? "by 250 letters" : "'" + name + "'"), () -> create(name));
        }
        say("create topic with 249 letters", () -> create(true, topic("a".repeat(249), 1, 1)).replaceAll("a{9,}", "a..."));
        say("create topic", () -> create(RUN + "made"));
        say("create topic again", () -> create(RUN + "made"));
        say("create topic, name differs by dot", () -> {
            create(RUN + "with.dot");
            return create(RUN + "with_dot");
        });
        say("create internal topic", () -> create(true, topic("__" + RUN + "internal", 1, 1)));
        say("create topic named twice", () -> create(false, topic(RUN + "twice", 1, 1), topic(RUN + "twice", 2, 1)));
        say("create one good and one bad", () -> create(false, topic(RUN + "good", 1, 1), topic("b/d", 1, 1)));
        say("create no topic", () -> create(false));
    }

    private void counts() throws Exception {
        for (int partitions : new int[] {0, -1, -2}) {
            say("create topic with " + partitions + " partitions", () ->
                    create(true, topic(RUN + "count", partitions, 1)));
        }
        for (int replicas : new int[] {0, -1, -2, 99}) {
            say("create topic with " + replicas + " replicas", () -> create(true, topic(RUN + "count", 1, replicas)));
        }
        say("create topic, only checked", () -> create(true, topic(RUN + "count", 1, 1)));
        say("create known topic, only checked", () -> create(true, topic(RUN + "made", 1, 1)));
        say("create topic with unknown config", () -> create(RUN + "config", "no.such.config=1"));
        say("create topic with bad config", () -> create(RUN + "config", "retention.ms=long"));
        say("create topic with config out of range", () -> create(RUN + "config", "retention.ms=-2"));
        say("create topic with config without value", () -> create(RUN + "config", "retention.ms"));
        say("create topic with bad policy", () -> create(RUN + "config", "cleanup.policy=shred"));
        say("create topic with more in-sync replicas than replicas", () -> create(RUN + "min-isr", "min.insync.replicas=5"));
        say("create topic with segments too small", () -> create(RUN + "config", "segment.bytes=10"));
    }

    private static CreatableTopic assigned(String name, int[]... partitions) {
        CreatableReplicaAssignmentCollection all = new CreatableReplicaAssignmentCollection();
        for (int[] one : partitions) { // its number, then the nodes
            all.add(new CreatableReplicaAssignment()
                    .setPartitionIndex(one[0])
                    .setBrokerIds(java.util.Arrays.stream(one).skip(1).boxed().toList()));
        }
        return topic(RUN + name, -1, -1).setAssignments(all);
    }

    private void assignments() throws Exception {
        say("assign one node", () -> create(false, assigned("assigned", new int[] {0, 1}, new int[] {1, 1})));
        say("assign unknown node", () -> create(true, assigned("assign", new int[] {0, 99})));
        say("assign a node twice", () -> create(true, assigned("assign", new int[] {0, 1, 1})));
        say("assign no node", () -> create(true, assigned("assign", new int[] {0})));
        say("assign with a gap", () -> create(true, assigned("assign", new int[] {0, 1}, new int[] {2, 1})));
        say("assign not from 0", () -> create(true, assigned("assign", new int[] {1, 1})));
        say("assign unlike numbers of replicas", () ->
                create(true, assigned("assign", new int[] {0, 1}, new int[] {1, 1, 99})));
        say("assign and count", () -> create(true, assigned("assign", new int[] {0, 1}).setNumPartitions(1)));
        say("assign and replicate", () ->
                create(true, assigned("assign", new int[] {0, 1}).setReplicationFactor((short) 1)));
    }

    private String grow(String name, int count, boolean onlyCheck, int[]... assigned) throws Exception {
        CreatePartitionsTopic topic = new CreatePartitionsTopic().setName(name).setCount(count).setAssignments(null);
        if (assigned.length > 0) {
            topic.setAssignments(java.util.Arrays.stream(assigned)
                    .map(nodes -> new CreatePartitionsAssignment()
                            .setBrokerIds(java.util.Arrays.stream(nodes).boxed().toList()))
                    .toList());
        }
        return wire.ask(
                3,
                new CreatePartitionsRequestData()
                        .setTopics(new CreatePartitionsTopicCollection(List.of(topic).iterator()))
                        .setTimeoutMs(10_000)
                        .setValidateOnly(onlyCheck));
    }

    private void partitions() throws Exception {
        String topic = topic("grows");
        for (int count : new int[] {-1, 0, 1, 3, 2}) {
            say("grow to " + count + " partitions", () -> grow(topic, count, false));
        }
        say("grow to as many as there are", () -> grow(topic, 3, false));
        say("grow, only checked", () -> grow(topic, 5, true) + grow(topic, 4, true));
        say("grow unknown topic", () -> grow(RUN + "none", 3, false));
        say("grow, assigned too few", () -> grow(topic, 5, true, new int[] {1}));
        say("grow, assigned too many", () -> grow(topic, 4, true, new int[] {1}, new int[] {1}));
        say("grow, assigned to unknown node", () -> grow(topic, 4, true, new int[] {99}));
        say("grow, assigned to nobody", () -> grow(topic, 4, true, new int[] {}));
        say("grow, assigned twice to a node", () -> grow(topic, 4, true, new int[] {1, 1}));
        say("grow, assigned", () -> grow(topic, 4, false, new int[] {1}));
    }

    private String delete(DeleteTopicState... topics) throws Exception {
        return wire.ask(6, new DeleteTopicsRequestData().setTimeoutMs(10_000).setTopics(List.of(topics)))
                .replace("topicId=I, ", "");
    }

    private void deletion() throws Exception {
        String topic = topic("deleted");
        Uuid old = wire.id(topic);
        produce(topic, batch("a", "b"));
        say("delete unknown topic", () -> delete(new DeleteTopicState().setName(RUN + "none")));
        say("delete unknown id", () -> delete(new DeleteTopicState().setName(null).setTopicId(NO_ID)));
        say("delete by name and id", () -> delete(new DeleteTopicState().setName(topic).setTopicId(old)));
        say("delete by neither name nor id", () -> delete(new DeleteTopicState().setName(null)));
        say("delete topic named twice", () -> delete(
                new DeleteTopicState().setName(topic), new DeleteTopicState().setName(topic)));
        say("delete by name and by id", () -> delete(
                new DeleteTopicState().setName(topic),
                new DeleteTopicState().setName(null).setTopicId(old)));
        say("delete nothing", () -> delete());
        create(topic); // where it is gone already
        Uuid last = wire.id(topic);
        String node = wire.leader(topic);
        say("delete by old version", () -> wire.ask(
                3, new DeleteTopicsRequestData().setTimeoutMs(10_000).setTopicNames(List.of(topic))));
        say("produce to deleted topic", () -> {
            String said = wire.ask(node, 13, produce("", last, 0, 1, batch("a")));
            for (int i = 0; i < 200 && said.contains("NONE"); i++) { // until it is heard of
                TimeUnit.MILLISECONDS.sleep(50);
                said = wire.ask(node, 13, produce("", last, 0, 1, batch("a")));
            }
            return said;
        });
        say("topic made anew is empty", () -> {
            topic("deleted");
            return wire.askLeader(topic, 7, offset(topic, 0, -1, -1));
        });
        say("produce to id of a topic made anew", () -> wire.askLeader(topic, 13, produce("", old, 0, 1, batch("a"))));
    }
}
