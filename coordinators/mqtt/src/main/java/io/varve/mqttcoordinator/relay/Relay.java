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

/**
 * Connects the sockets of this node to the shards of one loop, wherever they are led, with one channel per shard.
 * <i>Confined to the loop</i>, except for {@link #open}.
 */
public final class Relay {
    /** The shard of a connection while the state topic does not exist. */
    public static final int NO_SHARD = -1;

    private final Cores cores;
    private final Map<Integer, RelayChannel> channels = new TreeMap<>();

    public Relay(Cores cores) {
        this.cores = cores;
    }

    /** See {@link DeviceGateway#open}. No other connection of this process has the number. */
    public DeviceConnection open(int shard, long number, AttachConnection connect, Consumer<List<ToDevice>> device) {
        Handle handle = new Handle();
        cores.loop().post(() -> {
            if (shard == NO_SHARD) {
                device.accept(List.of(new ToDevice.Closed(
                        ReasonCodes.SERVER_UNAVAILABLE, "the topic __mqtt_state does not exist yet")));
                return;
            }
            RelayChannel channel = channels.computeIfAbsent(shard, _ -> new RelayChannel(cores, shard));
            RelayedConnection connection = new RelayedConnection(cores, channel, number, connect, device);
            handle.connection = connection;
            channel.connections.put(number, connection);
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
