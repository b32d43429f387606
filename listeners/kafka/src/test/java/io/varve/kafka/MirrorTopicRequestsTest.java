// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.security.Caller;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.TopicDescription;
import io.varve.proto.v1.TopicListing;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** X4: the administration of a mirror topic. */
@Timeout(120)
class MirrorTopicRequestsTest {
    private final TestListener listener = new TestListener();
    private final Admin admin = listener.admin();

    @BeforeEach
    void createMirror() throws Exception {
        admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
        listener.node.image.apply(MetadataCommand.unfenced(
                new MirrorCommand.SetLink("old", MirrorCommand.NEW_LINK, "cluster", LinkSpec.of("*"))));
        listener.node.image.plus(new TopicModeRecord(topic().id(), TopicMode.mirror("old", TopicMode.NO_ID, 0)));
    }

    @AfterEach
    void stop() {
        admin.close();
        listener.close();
    }

    @Test
    void shouldRefuseWhatTheLinkOwnsButAllowLocalConfigsAndDeletion() throws Exception {
        assertRefused(
                admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(2)))
                        .all(),
                "add them on the source");
        assertRefused(set("retention.ms", "5"), "varve mirror alter old --config retention.ms=VALUE");

        set("unclean.recovery", "manual").get();
        assertThat(topic().configs()).containsOnlyKeys("unclean.recovery");
        admin.deleteTopics(List.of("orders")).all().get();
        assertThat(listener.node.image.get().topic("orders")).isEmpty();
    }

    @Test
    void shouldListAndDescribeTheModeAndTheLink() {
        var topics = listener.node.broker.admin().topics();
        var request = DescribeTopicsRequest.newBuilder().addNames("orders").build();
        var mirror = io.varve.proto.v1.TopicMode.TOPIC_MODE_MIRROR;

        assertThat(topics.listTopics(Caller.cluster(), ListTopicsRequest.getDefaultInstance())
                        .getTopics(0))
                .extracting(TopicListing::getMode, TopicListing::getLink)
                .containsExactly(mirror, "old");
        assertThat(topics.describeTopics(Caller.cluster(), request).join().getTopics(0))
                .extracting(TopicDescription::getMode, TopicDescription::getLink)
                .containsExactly(mirror, "old");
    }

    private static void assertRefused(Future<Void> call, String wayOut) {
        assertThatThrownBy(call::get)
                .cause()
                .isInstanceOf(PolicyViolationException.class)
                .hasMessageContainingAll("topic orders is a mirror of link old", wayOut);
    }

    private Future<Void> set(String name, String value) {
        var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
        return admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all();
    }

    private TopicImage topic() {
        return listener.node.image.get().topic("orders").orElseThrow();
    }
}
