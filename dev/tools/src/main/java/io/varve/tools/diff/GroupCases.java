// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;

/** Members, and groups as people see them. */
final class GroupCases extends Cases {
    private static final String GROUP = RUN + "group";
    private static final String MEMBER = "nobody";

    GroupCases(Wire wire) {
        super(wire);
    }

    static JoinGroupRequestData join(String group, String member, String... protocols) {
        JoinGroupRequestProtocolCollection all = new JoinGroupRequestProtocolCollection();
        ByteBuffer subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.of(RUN + "read")));
        for (String protocol : protocols) {
            all.add(new JoinGroupRequestProtocol().setName(protocol).setMetadata(subscription.array()));
        }
        return new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setProtocolType("consumer")
                .setProtocols(all)
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000);
    }

    private String ask(int version, org.apache.kafka.common.protocol.ApiMessage request) throws Exception {
        return wire.askCoordinator(GROUP, version, request);
    }

    @Override
    void run() throws Exception {
        joins();
        for (String group : List.of("", GROUP)) {
            String of = group.isEmpty() ? " of ''" : " of unknown group";
            say("heartbeat" + of, () -> ask(4, beat(group, MEMBER, 1)));
            say("sync" + of, () -> ask(5, sync(group, MEMBER, 1)));
            say("leave" + of, () -> ask(5, leave(group, MEMBER)));
            say("delete group" + of, () ->
                    wire.askCoordinator(group, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(group))));
            for (int version : new int[] {5, 6}) {
                say("describe version " + version + of, () -> wire.askCoordinator(group, version, describe(group)));
            }
            say("describe as new group" + of, () ->
                    ask(1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group))));
        }
        JoinGroupResponseData member = member(GROUP);
        withMember(member.memberId(), member.generationId());
        newMembers();
        say("list groups of unknown state", () -> ask(5, new ListGroupsRequestData().setStatesFilter(List.of("Odd"))));
        say("list groups of unknown type", () -> ask(5, new ListGroupsRequestData().setTypesFilter(List.of("odd"))));
    }

    private void joins() throws Exception {
        say("join ''", () -> ask(9, join("", "", "range")));
        say("join without id", () -> ask(9, join(GROUP, "", "range")));
        say("join without id, by old version", () -> wire.askCoordinator(RUN + "old", 3, join(RUN + "old", "", "range")).replaceAll("members=.*", ""));
        say("join as unknown member", () -> ask(9, join(GROUP, MEMBER, "range")));
        say("join without protocol", () -> ask(9, join(GROUP, "")));
        say("join without type", () -> ask(9, join(GROUP, "", "range").setProtocolType("")));
        for (int session : new int[] {0, 5999, 1_800_001}) {
            say("join for sessions of " + session + " ms", () ->
                    ask(9, join(GROUP, "", "range").setSessionTimeoutMs(session)));
        }
    }

    /** The only one of a new group, who knows what it has. */
    private JoinGroupResponseData member(String group) throws Exception {
        String node = wire.coordinator(group);
        var first = (JoinGroupResponseData) wire.data(node, 9, join(group, "", "range", "roundrobin"));
        for (int i = 0; i < 200 && first.memberId().isEmpty(); i++) {
            first = (JoinGroupResponseData) wire.data(node, 9, join(group, "", "range", "roundrobin"));
        }
        var joined = (JoinGroupResponseData) wire.data(node, 9, join(group, first.memberId(), "range", "roundrobin"));
        say("join as only member of " + group.replace(RUN, ""), () -> Wire.text(joined).replaceAll("metadata=.*?\\]", ""));
        return joined;
    }

    static HeartbeatRequestData beat(String group, String member, int generation) {
        return new HeartbeatRequestData().setGroupId(group).setMemberId(member).setGenerationId(generation);
    }

    static SyncGroupRequestData sync(String group, String member, int generation) {
        return new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setGenerationId(generation)
                .setProtocolType("consumer")
                .setProtocolName("range")
                .setAssignments(List.of(
                        new SyncGroupRequestAssignment().setMemberId(member).setAssignment(new byte[] {1, 2})));
    }

    static LeaveGroupRequestData leave(String group, String member) {
        return new LeaveGroupRequestData()
                .setGroupId(group)
                .setMembers(List.of(new MemberIdentity().setMemberId(member)));
    }

    private static DescribeGroupsRequestData describe(String group) {
        return new DescribeGroupsRequestData().setGroups(List.of(group));
    }

    private void withMember(String member, int generation) throws Exception {
        say("heartbeat before sync", () -> ask(4, beat(GROUP, member, generation)));
        say("sync of old generation", () -> ask(5, sync(GROUP, member, generation - 1)));
        say("sync of unknown member", () -> ask(5, sync(GROUP, MEMBER, generation)));
        say("sync by another protocol", () -> ask(5, sync(GROUP, member, generation).setProtocolName("sticky")));
        say("sync by another type", () -> ask(5, sync(GROUP, member, generation).setProtocolType("connect")));
        say("sync", () -> ask(5, sync(GROUP, member, generation)));
        say("sync again", () -> ask(5, sync(GROUP, member, generation)));
        say("heartbeat", () -> ask(4, beat(GROUP, member, generation)));
        say("heartbeat of old generation", () -> ask(4, beat(GROUP, member, generation - 1)));
        say("heartbeat of later generation", () -> ask(4, beat(GROUP, member, generation + 1)));
        say("heartbeat of unknown member", () -> ask(4, beat(GROUP, MEMBER, generation)));
        say("heartbeat of unknown instance", () ->
                ask(4, beat(GROUP, member, generation).setGroupInstanceId("instance")));
        say("join with no common protocol", () -> ask(9, join(GROUP, "", "sticky")));
        say("join with another type", () -> ask(9, join(GROUP, "", "range").setProtocolType("connect")));
        say("describe group", () -> ask(6, describe(GROUP)).replaceAll("member(Metadata|Assignment)=\\[.*?\\]", ""));
        say("describe group with rights", () -> ask(6, describe(GROUP).setIncludeAuthorizedOperations(true))
                .replaceAll(".*Operations=", ""));
        say("describe group as new one", () ->
                ask(1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP))));
        say("delete group in use", () -> ask(2, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP))));
        new PositionCases(wire).ofMember(GROUP, member, generation);
        say("leave as unknown member", () -> ask(5, leave(GROUP, MEMBER)));
        say("leave", () -> ask(5, leave(GROUP, member)));
        say("leave again", () -> ask(5, leave(GROUP, member)));
        say("describe empty group", () -> ask(6, describe(GROUP)));
        String fixed = RUN + "fixed";
        JoinGroupRequestData instance = join(fixed, "", "range").setGroupInstanceId("one");
        say("join with instance", () -> wire.askCoordinator(fixed, 9, instance).replaceAll("metadata=.*?\\]", ""));
        say("leave as unknown instance", () -> wire.askCoordinator(
                fixed,
                5,
                new LeaveGroupRequestData()
                        .setGroupId(fixed)
                        .setMembers(List.of(new MemberIdentity().setGroupInstanceId("two")))));
        say("heartbeat of fenced instance", () ->
                wire.askCoordinator(fixed, 4, beat(fixed, MEMBER, 1).setGroupInstanceId("one")));
        say("leave as instance", () -> wire.askCoordinator(
                fixed,
                5,
                new LeaveGroupRequestData()
                        .setGroupId(fixed)
                        .setMembers(List.of(new MemberIdentity().setGroupInstanceId("one")))));
    }

    private static ConsumerGroupHeartbeatRequestData beat(int epoch) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(RUN + "new")
                .setMemberId(new Uuid(1, 1).toString())
                .setMemberEpoch(epoch)
                .setRebalanceTimeoutMs(10_000)
                .setSubscribedTopicNames(List.of(RUN + "read"))
                .setTopicPartitions(List.of());
    }

    private void say(String name, ConsumerGroupHeartbeatRequestData request) throws Exception {
        say(name, () -> wire.askCoordinator(RUN + "new", 1, request)
                .replaceAll("heartbeatIntervalMs=[1-9]\\d+", "heartbeatIntervalMs=T"));
    }

    private void newMembers() throws Exception {
        say("new member of ''", beat(0).setGroupId(""));
        say("new member without id", beat(0).setMemberId(""));
        say("new member with empty instance", beat(0).setInstanceId(""));
        say("new member with empty rack", beat(0).setRackId(""));
        say("new member without timeout", beat(0).setRebalanceTimeoutMs(-1));
        say("new member without topics", beat(0).setSubscribedTopicNames(null));
        say("new member with no topic", beat(0).setSubscribedTopicNames(List.of()));
        say("new member without partitions", beat(0).setTopicPartitions(null));
        say("new member with unknown assignor", beat(0).setServerAssignor("odd"));
        say("new member with bad pattern", beat(0).setSubscribedTopicNames(null).setSubscribedTopicRegex("(a"));
        say("new member at epoch -3", beat(-3));
        say("new member at epoch -2", beat(-2));
        say("new member leaves unknown group", beat(-1));
        say("new member goes on in unknown group", beat(5));
        say("new member joins", beat(0));
        say("new member at later epoch", beat(50));
        say("new member of another id goes on", beat(1).setMemberId("other"));
        say("new member sees classic one", () -> wire.askCoordinator(
                        RUN + "new", 9, join(RUN + "new", "", "odd"))
                .replaceAll("metadata=.*?\\]", ""));
        say("describe group of new members as classic", () -> wire.askCoordinator(RUN + "new", 6, describe(RUN + "new")));
        say("new member leaves", beat(-1));
        say("new member leaves again", beat(-1));
    }
}
