// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.admin.SecurityProtos;
import io.varve.metadata.access.AclEntry;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeProtectionRequest;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListMqttRoutesRequest;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.MirrorServiceGrpc;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MqttDirection;
import io.varve.proto.v1.MqttServiceGrpc;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SecurityServiceGrpc;
import io.varve.proto.v1.VerifyMirrorRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A link follows a whole cluster through a switch-over and back, between real nodes. */
@Tag("slow")
@Timeout(180)
class StandbyTest {
    private static final AccessRule ACL = SecurityProtos.rule(
            new AclEntry("User:ann", "*", Resource.RESOURCE_TOPIC, "jobs", false, Operation.OPERATION_READ, true));

    @TempDir
    Path directory;

    @Test
    void shouldCopyAdditionsAndRemovalsInBothDirections() throws Exception {
        Files.writeString(directory.resolve("key"), "k".repeat(44));
        try (TestNode east = start("east");
                TestNode west = start("west")) {
            LateRecord late = fill(east);
            int first = register(east, "int");

            follow(west, east);
            assertThat(mirrors(west)
                            .verifyMirror(VerifyMirrorRequest.newBuilder()
                                    .setName("other")
                                    .build())
                            .getDifferencesList())
                    .isEmpty();
            switchOver(east, west);
            late.assertSameAgeOn(west); // X29
            assertThat(security(west)
                            .listRules(ListRulesRequest.getDefaultInstance())
                            .getRulesList())
                    .containsExactly(ACL);
            assertThat(MqttServiceGrpc.newBlockingStub(west.channel())
                            .listMqttRoutes(ListMqttRoutesRequest.getDefaultInstance())
                            .getRoutesList())
                    .hasSize(1);
            int second = register(west, "long");

            follow(east, west);
            security(west)
                    .changeRules(ChangeRulesRequest.newBuilder().addRemoved(ACL).build());
            queues(west)
                    .deleteQueues(DeleteQueuesRequest.newBuilder()
                            .addQueues("mailers")
                            .build());
            west.groups()
                    .deleteGroups(DeleteGroupsRequest.newBuilder()
                            .addGroups("billing")
                            .build());
            switchOver(west, east);
            assertThat(security(east)
                            .listRules(ListRulesRequest.getDefaultInstance())
                            .getRulesList())
                    .isEmpty();
            assertThat(east.groups()
                            .listGroups(ListGroupsRequest.getDefaultInstance())
                            .getGroupsList())
                    .isEmpty();
            assertThat(queues(east)
                            .listQueues(ListQueuesRequest.getDefaultInstance())
                            .getQueuesList())
                    .isEmpty();
            assertThat(List.of(first, second, register(east, "string")))
                    .isSorted()
                    .doesNotHaveDuplicates();
        }
    }

    private LateRecord fill(TestNode east) throws Exception {
        east.create(TestNode.topic("jobs", 1, 1));
        LateRecord late = LateRecord.append(east, "jobs");
        security(east).changeRules(ChangeRulesRequest.newBuilder().addAdded(ACL).build());
        whenLoaded(() -> queues(east)
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue("mailers")
                        .addTopics("jobs")
                        .build()));
        whenLoaded(() -> east.groups()
                .resetOffsets(ResetOffsetsRequest.newBuilder()
                        .setGroup("billing")
                        .addResets(OffsetReset.newBuilder()
                                .setTopic("jobs")
                                .setPartition(0)
                                .setOffset(1))
                        .build()));
        MqttServiceGrpc.newBlockingStub(east.channel())
                .addMqttRoute(AddMqttRouteRequest.newBuilder()
                        .setFilter("a/#")
                        .setTopic("jobs")
                        .setDirection(MqttDirection.MQTT_DIRECTION_BOTH)
                        .build());
        return late;
    }

    private TestNode start(String name) throws Exception {
        return TestNode.start(directory.resolve(name), "backup.key.file: " + directory.resolve("key"), """
    mirror.allow.bootstrap: true
    mqtt.state.partitions: 1
    retention.check.interval.ms: 200
    listeners:
      - {name: public, bind: "127.0.0.1:0"}
      - {name: kafka, protocol: kafka, bind: "127.0.0.1:0"}
      - {name: mqtt, protocol: mqtt, bind: "127.0.0.1:0"}
    """);
    }

    private static void follow(TestNode standby, TestNode source) {
        var settings = MirrorSettings.newBuilder()
                .addBootstrap("127.0.0.1:" + source.node().address("kafka").port())
                .addTopics("*")
                .addGroups("*")
                .setCluster(true)
                .setAdopt(true);
        var request = CreateMirrorRequest.newBuilder().setName("other").setSettings(settings);
        assertThat(mirrors(standby).createMirror(request.build()).getCheck().getProblemsList())
                .isEmpty();
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(mirrors(standby)
                                .describeMirrors(DescribeMirrorsRequest.getDefaultInstance())
                                .getLinks(0))
                        .matches(link -> link.getState().getAgeMs() >= 0
                                && link.getGroups() == 2
                                && link.getProblemsCount() == 0));
        assertThat(mirrors(standby)
                        .describeMirrors(DescribeMirrorsRequest.getDefaultInstance())
                        .getSupportsCluster())
                .isTrue();
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(protection(standby)).matches(DescribeProtectionResponse::getComplete));
        assertThat(protection(source).getSummary()).contains("If it has a standby, ask that cluster");
    }

    private static DescribeProtectionResponse protection(TestNode node) {
        return ClusterServiceGrpc.newBlockingStub(node.channel())
                .describeProtection(DescribeProtectionRequest.getDefaultInstance());
    }

    private static void whenLoaded(Runnable call) {
        await().atMost(Duration.ofSeconds(30)).until(() -> TestNode.outcome(call), "ok"::equals);
    }

    private static void switchOver(TestNode source, TestNode standby) {
        mirrors(source)
                .demoteTopics(DemoteTopicsRequest.newBuilder().addTopics("*").build());
        assertThat(mirrors(standby)
                        .promoteMirror(PromoteMirrorRequest.newBuilder()
                                .setName("other")
                                .build())
                        .getWarningsList())
                .isEmpty();
        mirrors(standby)
                .deleteMirror(DeleteMirrorRequest.newBuilder().setName("other").build());
    }

    /** The registry takes over its topic shortly after a promotion. */
    private static int register(TestNode node, String type) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(type)
                .setSchema(Schema.newBuilder().setText('"' + type + '"'))
                .build();
        return await().atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .until(
                        () -> SchemaServiceGrpc.newBlockingStub(node.channel())
                                .registerSchema(request)
                                .getVersion()
                                .getId(),
                        id -> id > 0);
    }

    private static MirrorServiceGrpc.MirrorServiceBlockingStub mirrors(TestNode node) {
        return MirrorServiceGrpc.newBlockingStub(node.channel());
    }

    private static SecurityServiceGrpc.SecurityServiceBlockingStub security(TestNode node) {
        return SecurityServiceGrpc.newBlockingStub(node.channel());
    }

    private static QueueServiceGrpc.QueueServiceBlockingStub queues(TestNode node) {
        return QueueServiceGrpc.newBlockingStub(node.channel());
    }
}
