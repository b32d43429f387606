// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.kafka.wire.Ids;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kafka's requests are authorized item by item. The client has every permission for its team's prefix, and may read {@code orders}. */
@Timeout(60)
class ItemAuthorizationTest {

    @AutoClose
    private final TestListener listener = new TestListener();

    /** An invalid ACL does not keep the others of its request from being created. */
    @BeforeEach
    void grant() throws Exception {
        AclBinding invalid = all(ResourceType.TOPIC, "__team", "Group:billing");
        try (Admin root = listener.admin()) {
            var created = root.createAcls(List.of(
                    invalid,
                    all(ResourceType.TOPIC, "__team", ClientPrincipal.ANONYMOUS),
                    all(ResourceType.GROUP, "team", ClientPrincipal.ANONYMOUS)));
            assertOnlyOneFails(created.values(), invalid, InvalidRequestException.class);
        }
        String anonymous = ClientPrincipal.ANONYMOUS.substring(ClientPrincipal.USER.length());
        listener.node
                .topics("orders", "payments")
                .security
                .enforce()
                .allow(anonymous, Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders")
                .allow(anonymous, Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "billing");
    }

    @Test
    void shouldNotRevealTheNameBehindATopicId() throws Exception {
        Uuid id = Ids.kafka(
                listener.node.image.get().topic("payments").orElseThrow().id());
        var request = new DeleteTopicsRequestData()
                .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setTopicId(id)));

        AbstractResponse response = listener.ask(6, request);

        assertThat(response.errorCounts()).containsOnlyKeys(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(response.toString()).doesNotContain("payments");
    }

    /** The allowed topic also shows that a prefix reaches an unreserved name with two underscores. */
    @Test
    void shouldAuthorizeEachTopicOfARequest() throws Exception {
        Class<TopicAuthorizationException> denied = TopicAuthorizationException.class;
        ConfigResource own = new ConfigResource(ConfigResource.Type.TOPIC, "__team-a");
        ConfigResource other = new ConfigResource(ConfigResource.Type.TOPIC, "payments");
        List<AlterConfigOp> change =
                List.of(new AlterConfigOp(new ConfigEntry("retention.ms", "1000000"), AlterConfigOp.OpType.SET));
        try (Admin billing = listener.admin()) {
            var topics = Stream.of("__team-a", "__team-b", "other").map(name -> new NewTopic(name, 1, (short) 1));
            assertOnlyOneFails(billing.createTopics(topics.toList()).values(), "other", denied);
            var more = Map.of("__team-a", NewPartitions.increaseTo(2), "payments", NewPartitions.increaseTo(2));
            assertOnlyOneFails(billing.createPartitions(more).values(), "payments", denied);
            assertOnlyOneFails(billing.describeConfigs(List.of(own, other)).values(), other, denied);
            assertOnlyOneFails(
                    billing.incrementalAlterConfigs(Map.of(own, change, other, change))
                            .values(),
                    other,
                    denied);
            var trim = Map.of(new TopicPartition("orders", 0), RecordsToDelete.beforeOffset(0));
            assertThatThrownBy(billing.deleteRecords(trim).all()::get).hasCauseInstanceOf(denied);
            assertOnlyOneFails(
                    billing.deleteTopics(List.of("__team-b", "payments")).topicNameValues(), "payments", denied);
        }
    }

    @Test
    void shouldAuthorizeEachGroupAndOffsetOfARequest() throws Exception {
        listener.node.topics("__team-a").withGroups();
        TopicPartition own = new TopicPartition("__team-a", 0);
        TopicPartition hidden = new TopicPartition("payments", 0);
        OffsetAndMetadata offset = new OffsetAndMetadata(0);
        try (Admin billing = listener.admin()) {
            var committed = billing.alterConsumerGroupOffsets("team", Map.of(own, offset, hidden, offset));
            assertOnlyOneFails(
                    Map.of(own, committed.partitionResult(own), hidden, committed.partitionResult(hidden)),
                    hidden,
                    TopicAuthorizationException.class);
            var both = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(own, hidden));
            assertThat(billing.listConsumerGroupOffsets(Map.of("team", both))
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .containsOnlyKeys(own);
            assertOnlyOneFails(
                    billing.describeConsumerGroups(List.of("team", "others")).describedGroups(),
                    "others",
                    GroupAuthorizationException.class);
            assertThatThrownBy(() -> billing.alterConsumerGroupOffsets("", Map.of(own, offset))
                            .all()
                            .get())
                    .hasCauseInstanceOf(GroupAuthorizationException.class);
            var deleted = billing.deleteConsumerGroupOffsets("team", Set.of(own, hidden));
            assertOnlyOneFails(
                    Map.of(own, deleted.partitionResult(own), hidden, deleted.partitionResult(hidden)),
                    hidden,
                    TopicAuthorizationException.class);
            assertOnlyOneFails(
                    billing.deleteConsumerGroups(List.of("team", "billing")).deletedGroups(),
                    "billing",
                    GroupAuthorizationException.class);
        }
    }

    private static AclBinding all(ResourceType type, String prefix, String principal) {
        return new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry(principal, "*", AclOperation.ALL, AclPermissionType.ALLOW));
    }

    private static <K> void assertOnlyOneFails(
            Map<K, ? extends KafkaFuture<?>> results, K failing, Class<? extends Exception> why) throws Exception {
        assertThat(results).containsKey(failing).hasSizeGreaterThan(1);
        for (var result : results.entrySet()) {
            if (result.getKey().equals(failing)) {
                assertThatThrownBy(result.getValue()::get).hasCauseInstanceOf(why);
            } else {
                result.getValue().get();
            }
        }
    }
}
