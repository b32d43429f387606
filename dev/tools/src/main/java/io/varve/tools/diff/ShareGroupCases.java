// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The members, offsets and configs of share groups. */
final class ShareGroupCases extends ShareCases {
    private static final String UNKNOWN = RUN + "share-unknown";

    ShareGroupCases(Wire wire, String servers) {
        super(wire, servers);
    }

    @Override
    void run() throws Exception {
        members();
        offsets();
        for (String config : List.of(
                "share.auto.offset.reset=by_duration:PT1H",
                "share.auto.offset.reset=none",
                "share.isolation.level=read_committed",
                "share.isolation.level=odd",
                "share.record.lock.duration.ms=10",
                "share.delivery.count.limit=x",
                "share.odd=1")) {
            say("share config " + config, () -> configure(RUN + "share-configs", config));
        }
        say(
                "coordinator of a share partition",
                () -> wire.ask(
                                6,
                                new FindCoordinatorRequestData()
                                        .setKeyType((byte) 2)
                                        .setCoordinatorKeys(List.of("g:" + NO_ID + ":0")))
                        .replaceAll(".*, (\\w+)\\)\\]\\)", "$1"));
    }

    /** Epochs count the assignments, whose number depends on timing, and the heartbeat interval is a setting. */
    private String ask(String group, ApiMessage request) throws Exception {
        return wire.askCoordinator(group, request.highestSupportedVersion(), request)
                .replaceAll("(member|group|assignment)Epoch=[1-9]\\d*", "$1Epoch=E")
                .replaceAll("heartbeatIntervalMs=[1-9]\\d*", "heartbeatIntervalMs=T")
                .replaceAll("clientHost='[^']*'", "clientHost=H")
                .replaceAll("leaderEpoch=-?\\d+, ", "");
    }

    private void members() throws Exception {
        say("share describe of unknown group", () -> ask(UNKNOWN, describe(UNKNOWN)));
        try (ShareMember a = member("members")) {
            String group = a.group;
            ShareGroupHeartbeatRequestData joining =
                    a.heartbeat().setMemberId("other").setMemberEpoch(0);
            say("share heartbeat", () -> ask(group, a.heartbeat()));
            say("share heartbeat of ''", () -> ask("", a.heartbeat().setGroupId("")));
            say(
                    "share heartbeat of unknown group",
                    () -> ask(UNKNOWN, a.heartbeat().setGroupId(UNKNOWN)));
            say(
                    "share heartbeat without member id",
                    () -> ask(group, a.heartbeat().setMemberId("")));
            say(
                    "share heartbeat of unknown member",
                    () -> ask(group, a.heartbeat().setMemberId("other")));
            say(
                    "share heartbeat with a later epoch",
                    () -> ask(group, a.heartbeat().setMemberEpoch(99)));
            say("share heartbeat with epoch -2", () -> ask(group, a.heartbeat().setMemberEpoch(-2)));
            say("share heartbeat with rack ''", () -> ask(group, a.heartbeat().setRackId("")));
            say("share heartbeat joins without topics", () -> ask(group, joining));
            say("share describe", () -> ask(group, describe(group)));
            say("share group is joined by a consumer", () -> ask(group, GroupCases.join(group, "", "range")));
            say("share group is deleted with a member", () -> deleteGroup(group));
            a.leave();
            say("share describe after leaving", () -> ask(group, describe(group)));
            say("share group is deleted", () -> deleteGroup(group));
            say("share describe after deleting", () -> ask(group, describe(group)));
            say("share offsets after deleting the group", () -> ask(group, offsets(group, null)));
        }
    }

    private void offsets() throws Exception {
        try (ShareMember a = member("offsets")) {
            String group = a.group;
            String topic = a.topic;
            say("share offsets of unknown group", () -> ask(UNKNOWN, offsets(UNKNOWN, null)));
            say("share offsets of unknown group and a topic", () -> ask(UNKNOWN, offsets(UNKNOWN, topic, 0)));
            say("share offsets of ''", () -> ask("", offsets("", null)));
            say("share offsets before a fetch", () -> ask(group, offsets(group, null)));
            a.take();
            a.acknowledge(ShareMember.batch(0, 2, ShareMember.ACCEPT));
            a.acknowledge(ShareMember.batch(4, 4, ShareMember.ACCEPT));
            say("share offsets", () -> ask(group, offsets(group, null)));
            say("share offsets of a topic", () -> ask(group, offsets(group, topic, 0)));
            say("share offsets of unknown topic", () -> ask(group, offsets(group, UNKNOWN, 0)));
            say("share offsets are altered with a member", () -> ask(group, alter(group, topic, 0, 1)));
            say("share offsets are deleted with a member", () -> ask(group, delete(group, topic)));
            a.ask(a.acknowledgement().setShareSessionEpoch(-1));
            a.leave();
            say("share offsets of unknown topic are altered", () -> ask(group, alter(group, UNKNOWN, 0, 1)));
            say("share offsets of unknown partition are altered", () -> ask(group, alter(group, topic, 9, 1)));
            say("share offsets are altered", () -> ask(group, alter(group, topic, 0, 1)));
            say("share offsets after altering", () -> ask(group, offsets(group, null)));
            try (ShareMember b = beside(a)) {
                say("share fetch after altering", b::take);
                b.ask(b.acknowledgement().setShareSessionEpoch(-1));
                b.leave();
            }
            say("share offsets of unknown topic are deleted", () -> ask(group, delete(group, UNKNOWN)));
            say("share offsets are deleted", () -> ask(group, delete(group, topic)));
            say("share offsets are deleted again", () -> ask(group, delete(group, topic)));
            say("share offsets after deleting", () -> ask(group, offsets(group, null)));
            say("share offsets of unknown group are deleted", () -> ask(UNKNOWN, delete(UNKNOWN, topic)));
            say("share offsets of '' are altered", () -> ask("", alter("", topic, 0, 1)));
            say("share offsets of '' are deleted", () -> ask("", delete("", topic)));
            String created = RUN + "share-created";
            say("share offsets of a new group are altered", () -> ask(created, alter(created, topic, 0, 2)));
            say("share offsets of the new group", () -> ask(created, offsets(created, null)));
            say("share describe of the new group", () -> ask(created, describe(created)));
        }
    }

    private static ApiMessage describe(String group) {
        return new ShareGroupDescribeRequestData().setGroupIds(List.of(group));
    }

    private String deleteGroup(String group) throws Exception {
        return wire.askCoordinator(group, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(group)));
    }

    /** A null topic asks for all. */
    private static ApiMessage offsets(String group, String topic, Integer... partitions) {
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(
                                topic == null
                                        ? null
                                        : List.of(new DescribeShareGroupOffsetsRequestTopic()
                                                .setTopicName(topic)
                                                .setPartitions(List.of(partitions))))));
    }

    private static ApiMessage alter(String group, String topic, int partition, long offset) {
        AlterShareGroupOffsetsRequestData request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(topic)
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition()
                                .setPartitionIndex(partition)
                                .setStartOffset(offset))));
        return request;
    }

    private static ApiMessage delete(String group, String topic) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(group)
                .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic)));
    }
}
