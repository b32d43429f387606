// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.security.Caller;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Share groups as Kafka's clients join, describe, list and delete them. */
@Timeout(60)
class ShareMembershipTest {
    private static final List<String> GROUP = List.of("mailers");

    private final TestListener listener = new TestListener();
    private final Admin admin = listener.admin();

    @BeforeEach
    void start() {
        listener.node.topics("mails").withGroups();
    }

    @AfterEach
    void stop() {
        admin.close();
        listener.close();
    }

    @Test
    void shouldDescribeAndListAMemberWithTheTimingOfItsGroup() throws Exception {
        configure(Map.of("share.heartbeat.interval.ms", "3000"));
        var answer = send(joining());
        // The coordinator initializes the partitions in a step of its own, and assigns them only afterwards.
        while (answer.assignment() == null
                || answer.assignment().topicPartitions().isEmpty()) {
            answer = send(beat(answer.memberEpoch()));
            assertThat(answer.errorCode()).isZero();
        }
        assertThat(answer.heartbeatIntervalMs()).isEqualTo(3000);

        ShareGroupDescription group = describe();
        assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
        assertThat(group.members())
                .flatExtracting(member -> member.assignment().topicPartitions())
                .containsExactly(new TopicPartition("mails", 0));
        assertThat(admin.listGroups(ListGroupsOptions.forShareGroups()).all().get())
                .extracting(GroupListing::groupId)
                .isEqualTo(GROUP);
        assertThat(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get())
                .isEmpty();
    }

    @Test
    void shouldDeleteAQueueWithItsConfigsOnceItsMembersHaveLeft() throws Exception {
        listener.node.withQueues();
        configure(Map.of("queue.order", "key"));
        send(joining());
        assertThatThrownBy(() -> admin.deleteShareGroups(GROUP).all().get())
                .hasCauseInstanceOf(GroupNotEmptyException.class);
        assertThat(listener.node.image.get().groupConfigs()).hasSize(1);

        send(beat(-1));
        admin.deleteShareGroups(GROUP).all().get();

        assertThat(listener.node.image.get().groupConfigs()).isEmpty();
        assertThatThrownBy(this::describe).hasCauseInstanceOf(GroupIdNotFoundException.class);
    }

    @Test
    void shouldRequireReadOnTheGroupAndOnEachTopic() throws IOException {
        var security = listener.node.security.enforce();
        String anonymous = ClientPrincipal.ANONYMOUS.substring(ClientPrincipal.USER.length());
        assertThat(error(joining())).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);

        security.allow(anonymous, Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "mailers");
        assertThat(error(joining())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

        security.allow(anonymous, Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "mails");
        assertThat(error(joining())).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldRefuseAMalformedHeartbeat() throws IOException {
        assertThat(error(beat(0))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(error(beat(-2))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(error(joining().setMemberId(""))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(error(joining().setGroupId("g".repeat(256)))).isEqualTo(Errors.INVALID_GROUP_ID);
    }

    private void configure(Map<String, String> configs) {
        listener.node
                .broker
                .admin()
                .groupConfigs()
                .replace(Caller.cluster(), "mailers", configs, false)
                .join();
    }

    private ShareGroupDescription describe() throws Exception {
        return admin.describeShareGroups(GROUP).all().get().values().iterator().next();
    }

    private static ShareGroupHeartbeatRequestData beat(int epoch) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId("mailers")
                .setMemberId("a")
                .setMemberEpoch(epoch);
    }

    private static ShareGroupHeartbeatRequestData joining() {
        return beat(0).setSubscribedTopicNames(List.of("mails"));
    }

    private ShareGroupHeartbeatResponseData send(ShareGroupHeartbeatRequestData request) throws IOException {
        return (ShareGroupHeartbeatResponseData) listener.ask(1, request).data();
    }

    private Errors error(ShareGroupHeartbeatRequestData request) throws IOException {
        return Errors.forCode(send(request).errorCode());
    }
}
