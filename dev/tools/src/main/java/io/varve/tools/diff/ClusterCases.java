// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopicCollection;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitionsCollection;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;

/** Who is there, who leads, and what is no request at all. */
final class ClusterCases extends Cases {
    private String topic = "";

    ClusterCases(Wire wire) {
        super(wire);
    }

    @Override
    void run() throws Exception {
        topic = topic("cluster");
        metadata();
        coordinators();
        descriptions();
        frames();
    }

    private String find(int version, MetadataRequestTopic... topics) throws Exception {
        return wire.ask(version, new MetadataRequestData().setAllowAutoTopicCreation(true).setTopics(List.of(topics)))
                .replaceFirst("brokers=.*?\\], ", "");
    }

    private void metadata() throws Exception {
        say("metadata of no topics", () -> find(12));
        say("metadata of a topic", () -> find(12, new MetadataRequestTopic().setName(topic)));
        for (String name : new String[] {RUN + "none", "", "a b", "a".repeat(250)}) {
            say("metadata of " + (name.length() > 100 ? "250 letters" : "'" + name.replace(RUN, "") + "'"), () ->
                    find(12, new MetadataRequestTopic().setName(name)));
        }
        say("metadata of a topic twice", () ->
                find(12, new MetadataRequestTopic().setName(topic), new MetadataRequestTopic().setName(topic)));
        say("metadata of unknown id", () -> find(12, new MetadataRequestTopic().setName(null).setTopicId(NO_ID)));
        say("metadata of neither name nor id", () -> find(12, new MetadataRequestTopic().setName(null)));
        say("metadata of name and id", () -> find(
                12, new MetadataRequestTopic().setName(topic).setTopicId(wire.id(topic))));
        for (int version = 0; version <= 13; version++) {
            int as = version;
            say("metadata version " + as, () -> {
                MetadataRequestTopic asked = new MetadataRequestTopic().setName(topic);
                return wire.ask(as, new MetadataRequestData().setTopics(List.of(asked)))
                        .replaceFirst("brokers=.*?\\], ", "");
            });
        }
        say("metadata with rights", () -> wire.ask(
                        12,
                        new MetadataRequestData()
                                .setIncludeTopicAuthorizedOperations(true)
                                .setTopics(List.of(new MetadataRequestTopic().setName(topic))))
                .replaceAll(".*topicAuthorizedOperations=", ""));
    }

    private void coordinators() throws Exception {
        for (int type : new int[] {0, 1, 2, 9, -1}) {
            for (String key : List.of("", RUN + "key")) {
                say("coordinator of type " + type + " for '" + key.replace(RUN, "") + "'", () -> wire.ask(
                        4,
                        new FindCoordinatorRequestData().setKeyType((byte) type).setCoordinatorKeys(List.of(key))));
            }
        }
        say("coordinator by old version", () -> wire.ask(1, new FindCoordinatorRequestData().setKey(RUN + "key")));
        say("coordinator by old version for ''", () -> wire.ask(1, new FindCoordinatorRequestData().setKey("")));
        say("coordinator of nobody", () -> wire.ask(4, new FindCoordinatorRequestData()));
        say("coordinator twice", () -> wire.ask(
                4, new FindCoordinatorRequestData().setCoordinatorKeys(List.of(RUN + "key", RUN + "key"))));
    }

    private void descriptions() throws Exception {
        for (int type : new int[] {1, 2, 9}) {
            say("cluster of endpoints " + type, () -> wire.ask(
                            1, new DescribeClusterRequestData().setEndpointType((byte) type))
                    .replaceFirst("brokers=.*?\\]", "brokers"));
        }
        say("cluster with rights", () -> wire.ask(
                        1, new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true))
                .replaceAll(".*Operations=", ""));
        List<TopicRequest> both = new ArrayList<>();
        for (String name : List.of(topic, RUN + "none", "a b", topic)) {
            both.add(new TopicRequest().setName(name));
        }
        say("partitions described", () -> describe(new DescribeTopicPartitionsRequestData().setTopics(both)));
        say("partitions described from a cursor", () -> describe(new DescribeTopicPartitionsRequestData()
                .setTopics(both)
                .setCursor(new Cursor().setTopicName(topic).setPartitionIndex(0))));
        say("partitions described from a cursor behind", () -> describe(new DescribeTopicPartitionsRequestData()
                .setTopics(both)
                .setCursor(new Cursor().setTopicName(topic).setPartitionIndex(7))));
        say("partitions described from a bad cursor", () -> describe(new DescribeTopicPartitionsRequestData()
                .setTopics(both)
                .setCursor(new Cursor().setTopicName(topic).setPartitionIndex(-1))));
        say("partitions described, no room", () ->
                describe(new DescribeTopicPartitionsRequestData().setTopics(both).setResponsePartitionLimit(0)));
        say("log dirs of unknown topic", () -> dirs(new DescribableLogDirTopic().setTopic(RUN + "none").setPartitions(List.of(0))));
        say("log dirs of unknown partition", () -> dirs(new DescribableLogDirTopic().setTopic(topic).setPartitions(List.of(9))));
        say("log dirs of empty topic", () -> dirs(new DescribableLogDirTopic().setTopic(topic).setPartitions(List.of(0))));
        say("quorum of a topic", () -> wire.ask(
                1,
                new DescribeQuorumRequestData()
                        .setTopics(List.of(new DescribeQuorumRequestData.TopicData()
                                .setTopicName(topic)
                                .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData()))))));
        for (int type : new int[] {0, 1, 9}) {
            say("elect leader, type " + type, () -> elect(type, topic, 0));
        }
        say("elect leader of unknown partition", () -> elect(0, topic, 9));
        say("elect leader of unknown topic", () -> elect(0, RUN + "none", 0));
        say("elect no leader", () -> wire.ask(
                2, new ElectLeadersRequestData().setTopicPartitions(new TopicPartitionsCollection())));
        say("producers", () -> producers(RUN + "sequence-ends", 0).replaceAll("producerId=\\d+", "producerId=I"));
        say("producers of empty topic", () -> producers(topic, 0));
        say("producers of unknown partition", () -> producers(topic, 9));
    }

    private String producers(String of, int partition) throws Exception {
        return wire.askLeader(
                of,
                0,
                new DescribeProducersRequestData()
                        .setTopics(new DescribeProducersRequestData.TopicRequestCollection(List.of(new DescribeProducersRequestData.TopicRequest()
                                .setName(of)
                                .setPartitionIndexes(List.of(partition))))))
                .replaceAll("imestamp=\\d{13}", "imestamp=T");
    }

    private String describe(DescribeTopicPartitionsRequestData request) throws Exception {
        return wire.ask(0, request);
    }

    private String dirs(DescribableLogDirTopic topic) throws Exception {
        DescribableLogDirTopicCollection topics = new DescribableLogDirTopicCollection();
        topics.add(topic);
        return wire.askLeader(this.topic, 4, new DescribeLogDirsRequestData().setTopics(topics))
                .replaceAll("Bytes=-?\\d+", "Bytes=B");
    }

    private String elect(int type, String of, int partition) throws Exception {
        TopicPartitionsCollection topics = new TopicPartitionsCollection();
        topics.add(new TopicPartitions().setTopic(of).setPartitions(List.of(partition)));
        return wire.ask(
                2,
                new ElectLeadersRequestData()
                        .setElectionType((byte) type)
                        .setTopicPartitions(topics)
                        .setTimeoutMs(5000));
    }

    private String raw(int key, int version, int length, byte... rest) throws Exception {
        byte[] frame = java.nio.ByteBuffer.allocate(10 + rest.length)
                .putShort((short) key)
                .putShort((short) version)
                .putInt(7)
                .putShort((short) -1)
                .put(rest)
                .array();
        String node = wire.leader(topic);
        try {
            wire.send(node, length, frame);
            return Wire.text(wire.answer(node, ApiKeys.API_VERSIONS, 0)).replaceFirst("apiKeys=.*", "some");
        } catch (java.io.EOFException | java.net.SocketException e) {
            wire.close();
            return "connection closed";
        }
    }

    private void frames() throws Exception {
        say("versions for an unnamed client", () -> wire.ask(
                        4, new ApiVersionsRequestData().setClientSoftwareName("").setClientSoftwareVersion("1"))
                .replaceFirst("apiKeys=.*", "some"));
        say("versions for a client with a bad name", () -> wire.ask(
                        4, new ApiVersionsRequestData().setClientSoftwareName("a b").setClientSoftwareVersion("-"))
                .replaceFirst("apiKeys=.*", "some"));
        say("versions by a version of the future", () -> raw(18, 99, 10));
        say("unknown key", () -> raw(999, 0, 10));
        say("unknown version", () -> raw(3, 99, 10));
        say("version of the past", () -> raw(1, 0, 10));
        say("request cut short", () -> raw(3, 1, 10));
        say("request with bytes left over", () -> raw(18, 0, 13, (byte) 1, (byte) 2, (byte) 3));
        say("frame of 2 GB", () -> raw(18, 0, Integer.MAX_VALUE));
        say("frame of -1 bytes", () -> raw(18, 0, -1));
        say("frame of no bytes", () -> raw(18, 0, 0));
    }
}
