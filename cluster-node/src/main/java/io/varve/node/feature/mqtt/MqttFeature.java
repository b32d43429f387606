// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import io.varve.broker.Broker;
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
import io.varve.node.config.MemoryPlan;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.peer.PeerChannels;
import io.varve.proto.HealthReason;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** The MQTT loops. Every node runs them, with or without an MQTT listener, because any node can lead a shard or a routed partition. */
public final class MqttFeature implements Feature.WithTopic {
    private static final long QUEUED_FRAME_BYTES_MIN = 16 << 20;
    private static final long QUEUED_FRAME_BYTES_MAX = 48 << 20;

    /** A parser can hold 64 MiB of decompressed records. */
    private static final long HEAP_PER_PARSER = 512L << 20;

    private final FeatureContext node;
    private @Nullable ExecutorService parsers;
    private @Nullable NodeMqtt mqtt;

    public MqttFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "mqtt";
    }

    @Override
    public void start() {
        int self = node.nodeId();
        MqttSettings settings = node.config().feature(MqttSettings.class);
        var network =
                new GrpcMqttNetwork(to -> node.channels().channel(to, PeerChannels.Use.MQTT), this::queuedFrameBytes);
        long threads =
                Math.min(node.config().threads().coordinatorLoops(), MemoryPlan.CURRENT.heapBytes() / HEAP_PER_PARSER);
        int reads = PartitionLogs.UNPARSED_READS_MAX;
        parsers = BoundedPool.of("mqtt-parser", Math.clamp(threads, 1, reads), reads);
        var logs = new PartitionLogs(node::replica, node::image, node.writer(), node.codecs(), parsers);
        MqttNode cores = new MqttNode(
                self,
                new SecureRandom().nextLong(),
                settings.cores(),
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
        node.metrics().collect(new MqttGauges(cores::status, settings));
        node.serve(new MqttLinkGrpcService(cores::receive));
    }

    @Override
    public void serve(Broker broker) {
        broker.mqtt().stateKinds(node.config().feature(MqttSettings.class)).forEach(node.state()::add);
    }

    /** Frames that wait for a slow node use the heap that stored state leaves free. */
    private long queuedFrameBytes() {
        long freeBytes = node.memory().freeBytes(StateShare.MQTT);
        return Math.max(QUEUED_FRAME_BYTES_MIN, Math.min(QUEUED_FRAME_BYTES_MAX, freeBytes / 2));
    }

    /** Creates what this node's MQTT listeners share. */
    public Devices devices(AdminContext context, Broker broker) {
        MqttSettings settings = node.config().feature(MqttSettings.class);
        return new Devices(
                settings.devices(),
                node.memory(),
                mqtt().sessions(new MqttSetup(context, settings)),
                broker.authentication(),
                broker.data(),
                context.image(),
                node.metrics().mqtt());
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(
                MqttNode.STATE_TOPIC, HealthReason.MQTT_STATE_TOPIC_FEW_REPLICAS, "MQTT clients", "sessions");
    }

    @Override
    public InternalTopic topic() {
        return mqtt().topic();
    }

    @Override
    public void imageChanged() {
        mqtt().imageChanged();
    }

    public MqttAdmin admin(AdminContext context, DataPlane data) {
        return new MqttAdmin(context, data, node.audit(), mqtt().cores()::ask);
    }

    private NodeMqtt mqtt() {
        return Objects.requireNonNull(mqtt);
    }

    @Override
    public void stop() {
        if (mqtt != null) {
            mqtt.cores().close();
        }
        if (parsers != null) {
            parsers.shutdown();
        }
    }
}
