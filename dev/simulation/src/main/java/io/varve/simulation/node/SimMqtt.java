// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.mqtt.NodeMqtt;
import io.varve.broker.mqtt.PartitionLogs;
import io.varve.loop.Loop;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MetadataImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.coordinator.v1.ConnectionId;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.check.MqttConnection;
import io.varve.simulation.client.DeviceSocket;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.StreamHandler;
import io.varve.storage.LogId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The MQTT cores of a simulated process, on its real partitions, with a listener that only passes packets on. */
final class SimMqtt {
    /** A session keeps only the 32 offsets that it stores, and the dispatcher's cache holds about 40 records. */
    private static final MqttLimits LIMITS = new MqttLimits(100, 100, 100, 1 << 20, 0, 32 << 10, 1 << 20, 1 << 20);

    private static final int BATCH_BYTES = 4_000;
    private static final int READ_BYTES = 16_000;

    /** A simulated disk is full without warning. */
    private static final AppendGate OPEN = new AppendGate() {
        @Override
        public int throttleMillis() {
            return 0;
        }

        @Override
        public @Nullable String refusal() {
            return null;
        }
    };

    final NodeMqtt mqtt;

    private final RunningNode node;
    private final MqttChecks checks;
    private final long incarnation;
    private long connections;

    SimMqtt(SimHost host, NodeWorld world, RunningNode node, Loop.Factory loops) {
        SimRandom random = host.random().stream("mqtt", (int) host.starts());
        this.node = node;
        this.checks = world.events().mqtt();
        this.incarnation = random.nextLong();
        PartitionLogs logs = new PartitionLogs(
                (topicId, partition) -> node.partition(new LogId(topicId, partition)),
                node.replicas()::heard,
                new PartitionWriter(
                        OPEN, BATCH_BYTES, ReplicaWatch.HEAP, node.loop().clock(), nanos -> {}),
                convert -> node.loop().post("convert", convert),
                parse -> node.loop().post("parse", parse));
        MqttNode cores = new MqttNode(
                node.nodeId(),
                incarnation,
                LIMITS,
                MemorySqueeze.pool(host, StateShare.MQTT),
                new MqttNode.Ports(new SimMqttNetwork(world, node, random), logs, checks),
                NodeGroups.divided(loops, node.nodeId()),
                this::failed);
        this.mqtt = new NodeMqtt(
                cores,
                node.nodeId(),
                MqttView.PACKET_BYTES_MIN,
                node.replicas()::heard,
                partition ->
                        new PartitionCoordinatorLog(partition, ReplicaWatch.HEAP, node.loop()::nowNanos, READ_BYTES));
    }

    private void failed(String doing, Throwable cause) {
        if (node.isAlive()) {
            node.events().groups().threw(node.nodeId(), doing, cause);
        }
    }

    /** Accepts a stream from a device or from another node. Like a real listener, it refuses devices until the topics exist. */
    @Nullable
    StreamHandler accept(NetStream stream, Object hello) {
        if (!(hello instanceof MqttConnection connection)) {
            return new FromPeer(stream);
        }
        MetadataImage image = node.image();
        if (image.topic(MqttNode.STATE_TOPIC).isEmpty() || image.mqttRoutes().version() == 0) {
            return null;
        }
        checks.opened(
                connection,
                ConnectionId.newBuilder()
                        .setNodeId(node.nodeId())
                        .setIncarnation(incarnation)
                        .setNumber(++connections)
                        .build());
        return new Listener(stream, connection);
    }

    private final class FromPeer implements StreamHandler {
        private final NetStream stream;

        FromPeer(NetStream stream) {
            this.stream = stream;
        }

        @Override
        public void onMessage(Object payload) {
            if (payload instanceof MqttFrame frame) {
                mqtt.cores().receive(frame);
            } else {
                stream.send(SimMqttNetwork.PING);
            }
        }

        @Override
        public void onClosed(Closed why) {}
    }

    private final class Listener implements StreamHandler {
        private final NetStream stream;
        private final MqttConnection history;
        private final DeviceConnection connection;
        private boolean hasDisconnected;

        Listener(NetStream stream, MqttConnection history) {
            this.stream = stream;
            this.history = history;
            this.connection = mqtt.cores().gateway().open(history.connect(), this::write);
        }

        private void write(List<ToDevice> packets) {
            if (hasDisconnected && packets.contains(new ToDevice.Closed(ReasonCodes.SUCCESS, ""))) {
                checks.disconnectConfirmed(history);
            }
            stream.send(new DeviceSocket.Downstream(packets));
        }

        @Override
        public void onMessage(Object payload) {
            List<FromDevice> packets = ((DeviceSocket.Upstream) payload).packets();
            if (!packets.isEmpty()) {
                hasDisconnected = packets.get(0) instanceof FromDevice.Close;
                connection.send(packets);
            }
        }

        @Override
        public void onClosed(Closed why) {
            if (!hasDisconnected) {
                connection.send(List.of(new FromDevice.Close(false, -1, "the socket closed")));
            }
        }
    }
}
