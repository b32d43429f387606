// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.mqtt.NodeMqtt;
import io.varve.broker.mqtt.PartitionLogs;
import io.varve.broker.mqtt.device.Devices;
import io.varve.loop.BoundedPool;
import io.varve.loop.LoopThread;
import io.varve.memory.StateShare;
import io.varve.node.metrics.MqttGauges;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.peer.GrpcMqttNetwork;
import io.varve.node.peer.MqttLinkGrpcService;
import io.varve.node.peer.PeerChannels;
import io.varve.pubsub.MqttNode;
import io.varve.pubsub.link.MqttView;
import io.varve.transport.BufferPool;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the MQTT loop. Every node runs it, with or without an MQTT listener, because any node can lead a shard or a routed partition. */
final class MqttStep implements NodeStep {
    private static final Logger LOG = LoggerFactory.getLogger(MqttStep.class);
    private static final long QUEUED_FRAME_BYTES_MIN = 16 << 20;
    private static final long QUEUED_FRAME_BYTES_MAX = 48 << 20;

    private final CoreSteps base;
    private final PartitionLookup.Replicas replicas;
    private final PartitionWriter writer;
    private final NodeMetrics metrics;
    private final ExecutorService parsers = BoundedPool.of("mqtt-parser", 1, PartitionLogs.UNPARSED_READS_MAX);
    private @Nullable NodeMqtt node;

    MqttStep(CoreSteps base, PartitionLookup.Replicas replicas, PartitionWriter writer, NodeMetrics metrics) {
        this.base = base;
        this.replicas = replicas;
        this.writer = writer;
        this.metrics = metrics;
    }

    @Override
    public String name() {
        return "mqtt";
    }

    @Override
    public void start() {
        int self = base.config().identity().id();
        var network = new GrpcMqttNetwork(
                to -> base.peers().channels().channel(to, PeerChannels.Use.MQTT), this::queuedFrameBytes);
        var logs = new PartitionLogs(
                replicas,
                base.metadata().source()::image,
                writer,
                base.threads().codecs(),
                parsers);
        MqttNode cores = new MqttNode(
                self,
                new SecureRandom().nextLong(),
                base.config().mqtt().cores(),
                base.threads().stateMemory(),
                new MqttNode.Ports(network, logs, metrics.mqtt()),
                LoopThread.factory(),
                (doing, cause) -> LOG.error("{} failed", doing, cause));
        node = new NodeMqtt(
                cores,
                self,
                base.config().memory().maxBatchBytes() - MqttView.BATCH_OVERHEAD_BYTES,
                base.metadata().source()::image,
                partition -> new PartitionCoordinatorLog(
                        partition, BufferPool.DEFAULT, System::nanoTime, PartitionCoordinatorLog.WINDOW_BYTES));
        metrics.collect(new MqttGauges(cores::status, base.config().mqtt()));
        base.peers().listener().add(new MqttLinkGrpcService(cores::receive, cores.runtime()::execute));
    }

    /** Frames that wait for a slow node use the heap that stored state leaves free. */
    private long queuedFrameBytes() {
        long freeBytes = base.threads().stateMemory().freeBytes(StateShare.MQTT);
        return Math.max(QUEUED_FRAME_BYTES_MIN, Math.min(QUEUED_FRAME_BYTES_MAX, freeBytes / 2));
    }

    /** Creates what this node's MQTT listeners share. */
    Devices devices(AdminContext context, DataPlane data) {
        MqttSettings settings = base.config().mqtt();
        return new Devices(
                settings.devices(),
                base.threads().stateMemory(),
                node().sessions(new MqttSetup(context, settings)),
                base.access().authentication(),
                data,
                context.image(),
                metrics.mqtt());
    }

    PartitionWriter writer() {
        return writer;
    }

    NodeMqtt node() {
        return Objects.requireNonNull(node);
    }

    @Override
    public void stop() {
        if (node != null) {
            node.cores().close();
        }
        parsers.shutdown();
    }
}
