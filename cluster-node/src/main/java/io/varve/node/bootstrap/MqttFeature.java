// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.data.DataPlane;
import io.varve.broker.diagnostics.TopicPurpose;
import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.mqtt.NodeMqtt;
import io.varve.broker.mqtt.PartitionLogs;
import io.varve.broker.mqtt.admin.MqttAdmin;
import io.varve.broker.mqtt.device.Devices;
import io.varve.loop.BoundedPool;
import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.node.metrics.MqttGauges;
import io.varve.node.peer.GrpcMqttNetwork;
import io.varve.node.peer.MqttLinkGrpcService;
import io.varve.node.peer.PeerChannels;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** The MQTT loop. Every node runs it, with or without an MQTT listener, because any node can lead a shard or a routed partition. */
final class MqttFeature implements Feature.WithTopic {
    private static final long QUEUED_FRAME_BYTES_MIN = 16 << 20;
    private static final long QUEUED_FRAME_BYTES_MAX = 48 << 20;

    private final FeatureContext node;
    private final ExecutorService parsers = BoundedPool.of("mqtt-parser", 1, PartitionLogs.UNPARSED_READS_MAX);
    private @Nullable NodeMqtt mqtt;

    MqttFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "mqtt";
    }

    @Override
    public void start() {
        int self = node.nodeId();
        var network = new GrpcMqttNetwork(
                to -> node.base.peers().channels().channel(to, PeerChannels.Use.MQTT), this::queuedFrameBytes);
        var logs = new PartitionLogs(
                node::replica, node::image, node.writer, node.base.threads().codecs(), parsers);
        MqttNode cores = new MqttNode(
                self,
                new SecureRandom().nextLong(),
                node.config().mqtt().cores(),
                node.memory(),
                new MqttNode.Ports(network, logs, node.metrics().mqtt()),
                node.loops(),
                FeatureContext::failed);
        mqtt = new NodeMqtt(
                cores,
                self,
                node.config().memory().baseBatchBytes() - MqttView.BATCH_OVERHEAD_BYTES,
                node::image,
                FeatureContext::log);
        node.metrics().collect(new MqttGauges(cores::status, node.config().mqtt()));
        node.serve(new MqttLinkGrpcService(cores::receive, cores.runtime()::execute));
    }

    /** Frames that wait for a slow node use the heap that stored state leaves free. */
    private long queuedFrameBytes() {
        long freeBytes = node.memory().freeBytes(StateShare.MQTT);
        return Math.max(QUEUED_FRAME_BYTES_MIN, Math.min(QUEUED_FRAME_BYTES_MAX, freeBytes / 2));
    }

    /** Creates what this node's MQTT listeners share. */
    Devices devices(AdminContext context, DataPlane data) {
        MqttSettings settings = node.config().mqtt();
        return new Devices(
                settings.devices(),
                node.memory(),
                mqtt().sessions(new MqttSetup(context, settings)),
                node.base.access().authentication(),
                data,
                context.image(),
                node.metrics().mqtt());
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(MqttNode.STATE_TOPIC, "MQTT_STATE_TOPIC_FEW_REPLICAS", "MQTT clients", "sessions");
    }

    @Override
    public InternalTopic topic() {
        return mqtt().topic();
    }

    @Override
    public void imageChanged() {
        mqtt().imageChanged();
    }

    MqttAdmin admin(AdminContext context, DataPlane data) {
        return new MqttAdmin(context, data, node.base.access().control().audit(), mqtt().cores()::ask);
    }

    private NodeMqtt mqtt() {
        return Objects.requireNonNull(mqtt);
    }

    @Override
    public void stop() {
        if (mqtt != null) {
            mqtt.cores().close();
        }
        parsers.shutdown();
    }
}
