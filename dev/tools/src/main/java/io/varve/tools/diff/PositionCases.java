// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;

/** What groups commit. */
final class PositionCases extends Cases {
    private static final String GROUP = RUN + "positions";
    private static final String TOPIC = RUN + "read";

    PositionCases(Wire wire) {
        super(wire);
    }

    private static OffsetCommitRequestData commit(String group, String topic, int partition, long offset, String note) {
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(offset)
                                .setCommittedMetadata(note)))));
    }

    private static OffsetFetchRequestGroup of(String group, String topic, Integer... partitions) {
        return new OffsetFetchRequestGroup()
                .setGroupId(group)
                .setTopics(
                        topic == null
                                ? null
                                : List.of(new OffsetFetchRequestTopics()
                                        .setName(topic)
                                        .setPartitionIndexes(List.of(partitions))));
    }

    private String fetch(OffsetFetchRequestGroup of) throws Exception {
        return wire.askCoordinator(of.groupId(), 9, new OffsetFetchRequestData().setGroups(List.of(of)));
    }

    private String committed() throws Exception {
        return fetch(of(GROUP, TOPIC, 0));
    }

    private String delete(String group, String topic, int partition) throws Exception {
        OffsetDeleteRequestTopicCollection topics = new OffsetDeleteRequestTopicCollection();
        topics.add(new OffsetDeleteRequestTopic()
                .setName(topic)
                .setPartitions(List.of(new OffsetDeleteRequestPartition().setPartitionIndex(partition))));
        return wire.askCoordinator(group, 0, new OffsetDeleteRequestData().setGroupId(group).setTopics(topics));
    }

    /** Of a group that has one, of the classic protocol. */
    void ofMember(String group, String member, int generation) throws Exception {
        OffsetCommitRequestData request = commit(group, TOPIC, 0, 5, "note");
        say("commit of nobody, group in use", () -> wire.askCoordinator(group, 9, request));
        for (int by : new int[] {-1, 0, 1}) {
            say("commit of generation off by " + by, () -> wire.askCoordinator(
                    group, 9, request.duplicate().setMemberId(member).setGenerationIdOrMemberEpoch(generation + by)));
        }
        say("commit of unknown member, group in use", () -> wire.askCoordinator(
                group, 9, request.duplicate().setMemberId("nobody").setGenerationIdOrMemberEpoch(generation)));
        say("committed, as unknown member", () -> wire.askCoordinator(
                group,
                9,
                new OffsetFetchRequestData().setGroups(List.of(of(group, TOPIC, 0).setMemberId("nobody").setMemberEpoch(3)))));
        say("delete position in use", () -> delete(group, TOPIC, 0));
    }

    @Override
    void run() throws Exception {
        say("committed by unknown group", () -> committed());
        say("committed by unknown group, all", () -> fetch(of(GROUP, null)));
        say("committed by ''", () -> fetch(of("", TOPIC, 0)));
        say("committed by unknown group, to require stable ones", () -> wire.askCoordinator(
                GROUP, 9, new OffsetFetchRequestData().setRequireStable(true).setGroups(List.of(of(GROUP, TOPIC, 0)))));
        say("commit of '' ", () -> wire.askCoordinator("", 9, commit("", TOPIC, 0, 5, "")) + fetch(of("", TOPIC, 0)));
        say("delete group '' with its offsets", () -> // so that the next run finds no such group
                wire.askCoordinator("", 2, new DeleteGroupsRequestData().setGroupsNames(List.of(""))));
        say("commit of unknown member", () -> wire.askCoordinator(
                GROUP, 9, commit(GROUP, TOPIC, 0, 5, "").setMemberId("nobody").setGenerationIdOrMemberEpoch(1)));
        say("commit of unknown generation", () ->
                wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 0, 5, "").setGenerationIdOrMemberEpoch(1)));
        for (String note : new String[] {"note", null, "", "a".repeat(4096), "a".repeat(4097)}) {
            String size = note == null ? "no note" : "a note of " + note.length() + " bytes";
            say("commit with " + size, () ->
                    wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 0, 5, note)) + committed().replaceAll("a{9,}", "a..."));
        }
        for (long offset : new long[] {1_000_000, -1, -2}) {
            say("commit " + offset, () -> wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 0, offset, "")) + committed());
        }
        say("commit with leader epoch", () -> {
            OffsetCommitRequestData request = commit(GROUP, TOPIC, 0, 7, "");
            request.topics().get(0).partitions().get(0).setCommittedLeaderEpoch(3);
            return wire.askCoordinator(GROUP, 9, request) + committed();
        });
        say("commit of unknown partition", () -> wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 9, 5, "")));
        say("commit of unknown topic", () -> wire.askCoordinator(GROUP, 9, commit(GROUP, RUN + "none", 0, 5, "")));
        say("commit of nothing", () -> wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 0, 5, "").setTopics(List.of())));
        for (int version = 2; version <= 10; version++) {
            int as = version;
            say("commit version " + as, () -> {
                OffsetCommitRequestData request = commit(GROUP, TOPIC, 0, 40 + as, "");
                request.topics().get(0).setTopicId(wire.id(TOPIC));
                return wire.askCoordinator(GROUP, as, request) + committed();
            });
        }
        say("commit of unknown id", () -> {
            OffsetCommitRequestData request = commit(GROUP, "", 0, 5, "");
            request.topics().get(0).setTopicId(NO_ID);
            return wire.askCoordinator(GROUP, 10, request);
        });
        committedAndDeleted();
    }

    private void committedAndDeleted() throws Exception {
        say("committed of unknown partition", () -> fetch(of(GROUP, TOPIC, 0, 9)));
        say("committed of unknown topic", () -> fetch(of(GROUP, RUN + "none", 0)));
        say("committed of unknown id", () -> {
            OffsetFetchRequestGroup group = of(GROUP, "", 0);
            group.topics().get(0).setTopicId(NO_ID);
            return wire.askCoordinator(GROUP, 10, new OffsetFetchRequestData().setGroups(List.of(group)));
        });
        say("committed, all", () -> fetch(of(GROUP, null)));
        for (int version : new int[] {1, 2, 5, 7}) {
            say("committed version " + version, () -> wire.askCoordinator(
                    GROUP,
                    version,
                    new OffsetFetchRequestData()
                            .setGroupId(GROUP)
                            .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                                    .setName(TOPIC)
                                    .setPartitionIndexes(List.of(0, 9))))));
        }
        say("delete position of unknown partition", () -> delete(GROUP, TOPIC, 9));
        say("delete position of unknown topic", () -> delete(GROUP, RUN + "none", 0));
        say("delete position of unknown group", () -> delete(RUN + "unknown", TOPIC, 0));
        say("delete position", () -> delete(GROUP, TOPIC, 0) + committed());
        say("delete group", () -> {
            wire.askCoordinator(GROUP, 9, commit(GROUP, TOPIC, 0, 5, ""));
            return wire.askCoordinator(GROUP, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP, GROUP)))
                    + committed();
        });
        say("position in deleted topic", () -> {
            wire.askCoordinator(GROUP, 9, commit(GROUP, RUN + "deleted", 0, 1, ""));
            return fetch(of(GROUP, RUN + "deleted", 0));
        });
    }
}
