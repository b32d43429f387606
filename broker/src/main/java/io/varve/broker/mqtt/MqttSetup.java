// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.state.RestoreMarker;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.Sizes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Creates the state topic, the default topic and the default route when the first device connects. No method blocks. <i>Thread-safe.</i> */
public final class MqttSetup {
    /** The topic of the default route. */
    public static final String DEFAULT_TOPIC = "mqtt";

    /** Warns that the default topic was restored or promoted without the cluster's state. */
    public static final String ROUTE_NOT_COPIED =
            "the topic mqtt was copied without its route, so MQTT clients are refused until you run: varve mqtt route add '#' mqtt";

    /** The largest write of a shard. A shard whose write is refused would load its state again without end. */
    private static final int STATE_BATCH_BYTES = 1 << 20;

    private static final int DEFAULT_PARTITIONS = 6;
    private static final NewTopicSpec DEFAULT_SPEC = NewTopicSpec.of(DEFAULT_TOPIC, DEFAULT_PARTITIONS, 0, Map.of());

    private final Supplier<MetadataImage> image;
    private final Controller controller;
    private final int packetBatchBytes;
    private final InternalTopicCreator stateTopic;
    private CompletableFuture<Void> attempt = CompletableFuture.completedFuture(null); // guarded by this
    private CompletableFuture<Void> raise = CompletableFuture.completedFuture(null); // guarded by this

    public MqttSetup(AdminContext context, MqttSettings settings) {
        this.packetBatchBytes = Math.min(context.node().baseBatchBytes(), batchBytes(settings.devices()));
        this.image = context.image();
        this.controller = context.controller();
        this.stateTopic = new InternalTopicCreator(
                new CoordinatorTopic(MqttNode.STATE_TOPIC, settings.statePartitions(), "MQTT session"),
                image,
                controller,
                context.node().configuredVoters(),
                context.node().baseBatchBytes());
    }

    /**
     * Completes, on any thread, when this node's image has everything that a device needs. It fails with a {@code BrokerException} that names the
     * remedy. Concurrent callers share one attempt, and the next call after a failure starts another.
     */
    public CompletableFuture<Void> ready() {
        MetadataImage now = image.get();
        Optional<TopicImage> state = now.topic(MqttNode.STATE_TOPIC);
        if (stateTopic.maxBatchBytes() < STATE_BATCH_BYTES) {
            return tooSmall("this node's max.batch.bytes", stateTopic.maxBatchBytes(), "raise it on every node");
        }
        long topicBytes = state.isPresent()
                ? TopicConfigCatalog.number(state.get(), TopicConfigCatalog.MAX_MESSAGE_BYTES)
                : STATE_BATCH_BYTES;
        if (topicBytes < STATE_BATCH_BYTES) {
            return tooSmall(
                    "max.message.bytes of " + MqttNode.STATE_TOPIC,
                    topicBytes,
                    "varve topic alter " + MqttNode.STATE_TOPIC + " --set max.message.bytes=" + STATE_BATCH_BYTES);
        }
        if (awaitsCopy(now)) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                    "MQTT clients are refused while a restore or a link may still bring their sessions",
                    "finish varve remote restore --cluster --execute, or promote the link"));
        }
        return now.mqttRoutes().initialized() && state.isPresent()
                ? admitLargePackets()
                : Futures.withBrokerErrors(sharedAttempt()).thenCompose(created -> admitLargePackets());
    }

    /** M15: a device would create a topic or a session in the place of the copied one. */
    public static boolean awaitsCopy(MetadataImage now) {
        return RestoreMarker.of(now).isUnfinished()
                || (!now.mqttRoutes().initialized()
                        && now.links().values().stream().anyMatch(MirrorLink::followsCluster));
    }

    /** Returns whether the default topic is one that this cluster has created for its first device. An operator's route has start offsets. */
    public static boolean hasAutomaticTopic(MetadataImage now) {
        return now.topic(DEFAULT_TOPIC)
                .filter(topic -> topic.mode().isWritable() && topic.restore().isEmpty())
                .map(topic -> new MqttRoute(
                        MqttRoute.EVERYTHING, topic.id(), DEFAULT_TOPIC, MqttRoute.Direction.BOTH, List.of()))
                .filter(route -> now.mqttRoutes().list().equals(List.of(route)))
                .isPresent();
    }

    /** Creates the state topic for an import. It also rules out a later default route, which the source may have removed. */
    public CompletableFuture<Void> readyForImport() {
        var routes = image.get().mqttRoutes();
        if (routes.initialized() || routes.list().isEmpty()) {
            return stateTopic.ready();
        }
        // The command creates nothing if the topic's name is taken.
        NewTopicSpec taken = NewTopicSpec.of(MqttNode.STATE_TOPIC, 1, 0, Map.of());
        return stateTopic.ready().thenCompose(created -> controller.createDefaultMqttRoute(taken, false));
    }

    /**
     * Raises the batch limit of the default route's topic to what a packet needs, unless an operator has set it. Devices are served even if this fails, and the next one
     * tries again.
     */
    private CompletableFuture<Void> admitLargePackets() {
        MetadataImage now = image.get();
        boolean isDue = now.mqttRoutes()
                .find(MqttRoute.EVERYTHING)
                .flatMap(route -> now.topic(route.topicId()))
                .filter(this::needsRaise)
                .isPresent();
        return isDue
                ? sharedRaise().copy().completeOnTimeout(null, 1, TimeUnit.SECONDS)
                : CompletableFuture.completedFuture(null);
    }

    private boolean needsRaise(TopicImage topic) {
        long bytes = TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES);
        boolean isDefault = !topic.configs().containsKey(TopicConfigCatalog.MAX_MESSAGE_BYTES)
                || bytes == batchBytes(DeviceLimits.DEFAULT);
        return topic.name().equals(DEFAULT_TOPIC) && isDefault && bytes < packetBatchBytes;
    }

    private static int batchBytes(DeviceLimits limits) {
        return limits.packetBytes() + MqttView.BATCH_OVERHEAD_BYTES;
    }

    private synchronized CompletableFuture<Void> sharedRaise() {
        if (raise.isDone()) {
            var change = Map.of(TopicConfigCatalog.MAX_MESSAGE_BYTES, Optional.of(Integer.toString(packetBatchBytes)));
            raise = controller
                    .alterConfigs(DEFAULT_TOPIC, new TreeMap<>(change), false)
                    .handle((result, failure) -> null);
        }
        return raise;
    }

    private synchronized CompletableFuture<Void> sharedAttempt() {
        if (attempt.isDone()) {
            // The dry run keeps refused devices, which reconnect forever, from writing to the metadata log.
            // The state topic comes first, because it waits for the nodes that the default topic's replicas need too.
            attempt = controller
                    .createDefaultMqttRoute(DEFAULT_SPEC, true)
                    .thenCompose(valid -> stateTopic.ready())
                    .thenCompose(created -> controller.createDefaultMqttRoute(DEFAULT_SPEC, false));
        }
        return attempt;
    }

    private static CompletableFuture<Void> tooSmall(String limit, long bytes, String hint) {
        return CompletableFuture.failedFuture(new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_CONFIG,
                limit + " is " + Sizes.exact(bytes) + ", but MQTT sessions need at least "
                        + Sizes.exact(STATE_BATCH_BYTES),
                hint));
    }
}
