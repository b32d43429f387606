// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.NodeProfile;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestNodeState;
import io.varve.broker.fixture.TestPeers;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.Controller;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRouteCodec;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MqttSetupTest {
    private static final int MIB = 1 << 20;

    private final TestImage image = new TestImage().nodes(1, 2, 3);
    private final Controller controller = new Controller(this::execute, image, UUID::randomUUID);
    private final MqttSetup setup = setup(MIB);
    private CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
    private int commands;
    private int lostCommand;

    @Test
    void shouldCreateEverythingOnceWhenDevicesAndNodesRace() {
        gate = new CompletableFuture<>();
        var waiting = List.of(setup.ready(), setup.ready(), setup(MIB).ready());
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        assertThat(commands).as("one for each node").isEqualTo(2);
        gate.complete(null);

        assertThat(waiting).allSatisfy(ready -> assertThat(ready).isCompleted());
        assertThat(image.get().topic(MqttNode.STATE_TOPIC).orElseThrow().partitions())
                .hasSize(4);
        var topic = image.get().topic("mqtt").orElseThrow();
        assertThat(topic.replicationFactor()).isEqualTo(3);
        assertThat(routes())
                .containsExactly(new MqttRoute("#", topic.id(), "mqtt", MqttRoute.Direction.BOTH, List.of()));
    }

    @Test
    void shouldFinishWhatAFailedAttemptLeft() {
        lostCommand = 2;

        assertThatThrownBy(setup.ready()::join).hasCauseInstanceOf(BrokerException.class);
        assertThat(setup.ready()).isCompleted();
        assertThat(routes()).hasSize(1);
    }

    @Test
    void shouldSubmitNothingAfterAnOperatorRemovedTheDefaultRoute() {
        setup.ready().join();
        controller.removeMqttRoute("#").join();
        commands = 0;

        assertThat(setup(MIB).ready()).isCompleted();
        assertThat(commands).isZero();
    }

    @Test
    void shouldNeverOpenAnExistingTopicToDevices() {
        image.topic("mqtt").topic("other");
        assertThatThrownBy(setup.ready()::join)
                .cause()
                .isInstanceOfSatisfying(
                        BrokerException.class,
                        e -> assertThat(e.error().toString()).contains("varve mqtt route add"));
        assertThat(commands).isZero();

        var route = new MqttRoute("dev/#", TestImage.topicId("other"), "other", MqttRoute.Direction.IN, List.of());
        controller.addMqttRoute(route).join();

        assertThat(setup.ready()).isCompleted();
        assertThat(routes()).containsExactly(route);
    }

    @Test
    void shouldRefuseDevicesWhileTheWriteOfAShardWouldNotFit() {
        assertThatThrownBy(setup(MIB - 1).ready()::join).hasMessageContaining("max.batch.bytes is 1,048,575 bytes");

        setup.ready().join();
        var lower = new TreeMap<>(Map.of("max.message.bytes", Optional.of("1000")));
        controller.alterConfigs(MqttNode.STATE_TOPIC, lower, false).join();

        assertThatThrownBy(setup.ready()::join).hasMessageContaining("__mqtt_state is 1,000 bytes");
    }

    @Test
    void shouldLetTheDefaultTopicTakeLargePackets() {
        MqttSetup roomy = setup(8 * MIB);

        roomy.ready().join();
        assertThat(image.get().topic("mqtt").orElseThrow().configs()).containsEntry("max.message.bytes", "2048576");
        assertThat(MqttViews.of(image.get(), 2_000_000).packetBytes()).isEqualTo(2_000_000);
    }

    @Test
    void shouldKeepTheLimitsThatAnOperatorHasSet() {
        setup(8 * MIB).ready().join();
        var lower = new TreeMap<>(Map.of("max.message.bytes", Optional.of("1548576")));
        controller.alterConfigs("mqtt", lower, false).join();
        controller.alterConfigs(MqttNode.STATE_TOPIC, lower, false).join();
        setup(8 * MIB).ready().join();

        assertThat(image.get().topic("mqtt").orElseThrow().configs()).containsEntry("max.message.bytes", "1548576");
        assertThat(MqttViews.of(image.get(), 2_000_000).packetBytes()).isEqualTo(1_500_000);
    }

    @Test
    void shouldAddARouteWithPublisherOrder() {
        image.topic("plant");
        var route = new MqttRoute(
                "spBv1.0/#", TestImage.topicId("plant"), "plant", MqttRoute.Direction.BOTH, List.of(), true);

        controller.addMqttRoute(route).join();
        assertThat(MqttRouteCodec.route(MqttRouteCodec.route(routes().get(0)))).isEqualTo(route);
        assertThat(MqttViews.of(image.get()).routes().list().get(0).publisherOrder())
                .isTrue();
    }

    private List<MqttRoute> routes() {
        return image.get().mqttRoutes().list();
    }

    private MqttSetup setup(int maxBatchBytes) {
        var node = new NodeProfile(new UUID(7, 7), 1, "test", maxBatchBytes, maxBatchBytes, Map.of(), false, 3);
        return new MqttSetup(
                new AdminContext(
                        node, image, controller, new TestNodeState(1, Set.of(1), 1), new TestPeers(), Runnable::run),
                new MqttSettings(4, DeviceLimits.DEFAULT, MqttLimits.DEFAULT));
    }

    private CompletableFuture<ApplyReply> execute(MetadataCommand command) {
        return ++commands == lostCommand
                ? CompletableFuture.failedFuture(
                        MetadataRejection.notApplied(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, "no quorum"))
                : gate.thenApply(open -> image.apply(command));
    }
}
