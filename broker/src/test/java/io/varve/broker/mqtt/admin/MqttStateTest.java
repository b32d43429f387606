// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.security.Caller;
import io.varve.broker.state.StateKind;
import io.varve.metadata.Controller;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.PromotedTopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.TopicMode;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.proto.coordinator.v1.CopiedOffsets;
import io.varve.proto.coordinator.v1.TopicOffsets;
import io.varve.proto.internal.v1.CopyShardState;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.storage.Durability;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class MqttStateTest {
    private static final MqttSettings SETTINGS = new MqttSettings(3, DeviceLimits.DEFAULT, MqttLimits.DEFAULT);
    private static final String LINK = "east";

    @AutoClose
    private final TestBroker east = new TestBroker();

    @AutoClose
    private final TestBroker west = new TestBroker();

    @Test
    void shouldCreateNothingInAClusterWithoutMqtt() {
        for (StateKind kind : east.broker.mqtt().stateKinds(SETTINGS)) {
            assertThat(kind.read(ByteString.EMPTY).join()).isEqualTo(StatePage.getDefaultInstance());
            assertThat(kind.put(List.of(), LINK).join()).isEmpty();
        }
        east.broker.mqtt().releaseDefaultTopic().join();
        assertThat(east.commands).isEmpty();
    }

    @Test
    void shouldCopyRoutesInTheirOrderAndOnlyToCopiedTopics() {
        east.topics("mqtt", "secret");
        west.topics("mqtt", "secret");
        mode(west, TopicMode.mirror(LINK, TopicMode.NO_ID, 0));
        List.of("a/+", "+/b", "#").forEach(filter -> route(east, filter, "mqtt"));
        List.of("+/b", "a/+").forEach(filter -> route(west, filter, "mqtt"));

        assertThat(kind(west, 0).put(routes(east), LINK).join()).isEmpty();
        assertThat(routes(west)).isEqualTo(routes(east));

        west.commands.clear();
        route(east, "s", "secret");
        assertThat(kind(west, 0).put(routes(east), LINK).join()).containsOnlyKeys("route s");
        assertThat(west.commands).isEmpty();
        kind(west, 0).remove(routes(west)).join();
        assertThat(routes(west)).isEmpty();
    }

    @Test
    void shouldPageThroughAllShardsAndImportGroupsLast() {
        setup(east).ready().join();
        east.mqttShards = (shard, request) -> {
            CopyShardState copy = request.getAdmin().getCopy();
            var page = ShardAdminResponse.newBuilder()
                    .setContinueAfter(copy.getAfter().isEmpty() ? "a b" : "");
            page.addEntriesBuilder()
                    .setKey(copy.getReadPrefix() + shard + copy.getAfter())
                    .setValue(ByteString.copyFrom(new byte[120_000]));
            return ok(page);
        };
        List<String> imported = new ArrayList<>();
        west.mqttShards = (shard, request) -> {
            request.getAdmin().getCopy().getPutList().forEach(entry -> imported.add(entry.getKey()));
            return ok(ShardAdminResponse.newBuilder());
        };
        route(west.topics("devices"), "a/#", "devices");

        StatePage page = StatePage.getDefaultInstance();
        do {
            page = kind(east, 2).read(page.getNext()).join();
            assertThat(page.getEntriesCount()).isLessThanOrEqualTo(5);
            kind(west, 2).put(page.getEntriesList(), "").join();
        } while (!page.getNext().isEmpty());

        assertThat(imported).hasSize(12).doesNotHaveDuplicates();
        assertThat(imported.subList(6, 12)).allMatch(key -> key.startsWith("group "));
        setup(west).ready().join();
        assertThat(routes(west)).as("no default route").hasSize(1);
    }

    @Test
    void shouldExportTheLowestPositionsOfAllShardsFirst() throws InvalidProtocolBufferException {
        setup(east).ready().join();
        east.mqttShards = (shard, request) -> ok(ShardAdminResponse.newBuilder()
                .addPositions(TopicOffsets.newBuilder().addOffsets(5 + shard).addOffsets(9 - shard)));

        StateEntry first = kind(east, 1).read(ByteString.EMPTY).join().getEntries(0);
        assertThat(CopiedOffsets.parseFrom(first.getValue()).getTopics(0).getOffsetsList())
                .containsExactly(5L, 7L);
    }

    @Test
    void shouldRefuseDevicesOfANewStandbyAndHoldSessionsUntilThePromotion() {
        link(true);
        assertThatThrownBy(setup(west).ready()::join).hasMessageContaining("may still bring their sessions");
        assertThat(west.commands).isEmpty();
        route(west.topics("mqtt"), "#", "mqtt");
        assertThat(MqttViews.of(west.image.get()).origins().link()).isEqualTo(LINK);

        promote();
        assertThat(MqttViews.of(west.image.get()).origins().holders()).isEmpty();
        setup(west).ready().join();
        mode(west, TopicMode.readOnly(1));
        assertThat(MqttViews.of(west.image.get()).origins().isDemoted()).isTrue();
    }

    @Test
    void shouldNameTheCommandWhenTheTopicArrivedWithoutItsRoute() {
        link(false);
        west.topics("mqtt");
        promote();

        var health = west.broker
                .diagnostics()
                .describeCluster(
                        Caller.cluster().during("test", "", Duration.ofSeconds(30)),
                        DescribeClusterRequest.getDefaultInstance())
                .join();
        assertThat(health.getNoticesList())
                .anyMatch(notice -> notice.getNextStep().contains("varve mqtt route add '#' mqtt"));
    }

    @Test
    void shouldReleaseTheAutomaticTopicOnlyWhileItIsEmpty(@TempDir Path directory) {
        for (int records = 0; records < 2; records++) {
            try (var data = new TestDataPlane(directory.resolve("" + records));
                    var node = new TestBroker(data)) {
                if (records > 0) {
                    data.fill(1, records, 10);
                }
                data.image.plus(new TopicRecord(TestDataPlane.TOPIC, "mqtt", new TreeMap<>(), Durability.FLUSHED));
                route(node, "#", "mqtt");

                var released = node.broker.mqtt().releaseDefaultTopic();
                if (records > 0) {
                    assertThat(MqttAdminTest.refusal(released).getHint()).contains("varve topic delete mqtt");
                } else {
                    released.join();
                }
                assertThat(data.image.get().topic("mqtt").stream()).hasSize(records);
                assertThat(data.image.get().mqttRoutes().list()).hasSize(records);
            }
        }
    }

    private void link(boolean cluster) {
        var all = LinkSpec.Selection.ALL;
        var spec = new LinkSpec(List.of(), all, all, new TreeMap<>(), 0, false, cluster, false);
        west.image.plus(new LinkRecord(LINK, 1, 1, "id", spec, Optional.empty()));
    }

    private void promote() {
        west.image.plus(
                new PromotedTopicRecord(LINK, "mqtt", new MirrorLink.Promotion(TopicMode.NO_ID, List.of(), true, 1)));
    }

    private static void mode(TestBroker node, TopicMode mode) {
        node.image.plus(
                new TopicModeRecord(node.image.get().topic("mqtt").orElseThrow().id(), mode));
    }

    private static Controller controller(TestBroker node) {
        return new Controller(
                command -> CompletableFuture.completedFuture(node.image.apply(command)), node.image, UUID::randomUUID);
    }

    private static void route(TestBroker node, String filter, String topic) {
        UUID id = node.image.get().topic(topic).orElseThrow().id();
        controller(node)
                .addMqttRoute(new MqttRoute(filter, id, topic, MqttRoute.Direction.BOTH, List.of()))
                .join();
    }

    private static StateKind kind(TestBroker node, int index) {
        return node.broker.mqtt().stateKinds(SETTINGS).get(index);
    }

    private static MqttSetup setup(TestBroker node) {
        return ((ShardState) kind(node, 1)).setup();
    }

    private static List<StateEntry> routes(TestBroker node) {
        return kind(node, 0).read(ByteString.EMPTY).join().getEntriesList();
    }

    private static CompletableFuture<LinkResponse> ok(ShardAdminResponse.Builder answer) {
        return CompletableFuture.completedFuture(LinkResponse.newBuilder()
                .setStatus(LinkResponse.Status.STATUS_OK)
                .setAdmin(answer)
                .build());
    }
}
