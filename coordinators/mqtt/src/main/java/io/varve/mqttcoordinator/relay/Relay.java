// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.relay;

import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.DeviceGateway;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.internal.v1.ShardBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Connects the sockets of this node to their shards, with one channel per shard. <i>Confined to the loop</i>, except for {@link #open}. */
public final class Relay implements DeviceGateway {
    private final Cores cores;
    private final Map<Integer, RelayChannel> channels = new TreeMap<>();
    private long lastNumber;

    public Relay(Cores cores) {
        this.cores = cores;
    }

    @Override
    public DeviceConnection open(AttachConnection connect, Consumer<List<ToDevice>> device) {
        Handle handle = new Handle();
        cores.loop().post(() -> {
            if (cores.view().shards().isEmpty()) {
                device.accept(List.of(new ToDevice.Closed(
                        ReasonCodes.SERVER_UNAVAILABLE, "the topic __mqtt_state does not exist yet")));
                return;
            }
            RelayChannel channel = channels.computeIfAbsent(
                    cores.view().shardOf(connect.getClientId()), shard -> new RelayChannel(cores, shard));
            RelayedConnection connection = new RelayedConnection(cores, channel, ++lastNumber, connect, device);
            handle.connection = connection;
            channel.connections.put(lastNumber, connection);
            if (channel.isOpen()) {
                connection.attach();
            }
        });
        return handle;
    }

    public void receive(ShardBatch batch) {
        RelayChannel channel = channels.get(batch.getShard());
        if (channel != null) {
            channel.receive(batch);
        }
    }

    public void tick() {
        channels.values().forEach(RelayChannel::tick);
    }

    public void endTurn() {
        channels.forEach((shard, channel) -> channel.endTurn());
    }

    private final class Handle implements DeviceConnection {
        private @Nullable RelayedConnection connection;

        @Override
        public void send(List<FromDevice> packets) {
            cores.loop().post(() -> {
                if (connection != null) {
                    connection.fromDevice(packets);
                }
            });
        }
    }
}
