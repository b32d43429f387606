// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import static io.varve.broker.mqtt.admin.MqttAdminTest.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.AddMqttRouteResponse;
import io.varve.proto.v1.ListMqttRoutesRequest;
import io.varve.proto.v1.MqttDirection;
import io.varve.proto.v1.MqttRouteListing;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RemoveMqttRouteRequest;
import io.varve.proto.v1.Resource;
import io.varve.storage.Durability;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class RouteAdminTest {
    private static final String TOPIC = TestDataPlane.NAME;

    private final TestDataPlane node;
    private final TestBroker cluster;
    private final MqttAdmin admin;
    private final AddMqttRouteRequest.Builder route =
            AddMqttRouteRequest.newBuilder().setFilter("dev/{key}").setTopic(TOPIC);

    RouteAdminTest(@TempDir Path directory) {
        node = new TestDataPlane(directory);
        cluster = new TestBroker(node);
        admin = cluster.broker.mqtt();
    }

    @AfterEach
    void close() {
        cluster.close();
        node.close();
    }

    @Test
    void shouldStartARouteAtTheEndOfItsTopic() {
        node.fill(1, 3, 10);

        MqttRouteListing added = add().join().getRoute();

        assertThat(added.getDirection()).isEqualTo(MqttDirection.MQTT_DIRECTION_BOTH);
        assertThat(routes()).containsExactly(added);
        assertThat(node.image.get().mqttRoutes().list().get(0).startOffsets()).containsExactly(0L, 3L);
    }

    @Test
    void shouldAddOnlyAnInwardRouteWhileTheEndOfAPartitionIsUnknown() {
        node.leader(1, 2);
        node.isLeaderReachable = false;

        assertThat(refusal(add()).getMessage()).contains("the end of orders-1 is unknown");

        route.setDirection(MqttDirection.MQTT_DIRECTION_IN);
        add().join();
        assertThat(routes()).hasSize(1);
    }

    @Test
    void shouldNeedForceForATopicThatCanLoseMessages() {
        node.configure("cleanup.policy", "compact");
        assertThat(refusal(add()).getMessage()).contains("is compacted");

        node.image.plus(new TopicRecord(TestDataPlane.TOPIC, TOPIC, new TreeMap<>(), Durability.WRITTEN));
        assertThat(refusal(add()).getMessage()).contains("durability=written");

        route.setForce(true);
        add().join();
        assertThat(routes()).hasSize(1);
    }

    @Test
    void shouldOnlyDeliverFromATopicWithKeyConditions() {
        node.configure("key.conditions", "true");
        route.setForce(true);
        assertThat(refusal(add()).getMessage()).contains("has key.conditions");

        route.setDirection(MqttDirection.MQTT_DIRECTION_OUT);
        add().join();
        assertThat(routes()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"OPERATION_WRITE, MQTT_DIRECTION_IN, may not read", "OPERATION_READ, MQTT_DIRECTION_OUT, may not write"
    })
    void shouldPassOnOnlyTheCallersOwnPermissionsAndAuditTheChanges(
            Operation held, MqttDirection allowed, String denial) {
        node.security
                .enforce()
                .allow("ops", Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, "kafka-cluster")
                .allow("ops", held, Resource.RESOURCE_TOPIC, TOPIC);
        Caller ops = node.security.user("ops");

        assertThat(refusal(admin.addRoute(ops, route.build())).getMessage()).contains(denial + " topic orders");

        admin.addRoute(ops, route.setDirection(allowed).build()).join();
        admin.removeRoute(
                        ops,
                        RemoveMqttRouteRequest.newBuilder()
                                .setFilter(route.getFilter())
                                .build())
                .join();

        assertThat(routes()).isEmpty();
        assertThat(node.security.audit)
                .filteredOn(line -> line.contains("MQTT route dev/{key}"))
                .hasSize(2);
    }

    private CompletableFuture<AddMqttRouteResponse> add() {
        return admin.addRoute(Caller.cluster(), route.build());
    }

    private List<MqttRouteListing> routes() {
        return admin.listRoutes(Caller.cluster(), ListMqttRoutesRequest.getDefaultInstance())
                .join()
                .getRoutesList();
    }
}
