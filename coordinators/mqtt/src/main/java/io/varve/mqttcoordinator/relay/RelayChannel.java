// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.relay;

import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.Peers;
import io.varve.proto.internal.v1.DevicePacket;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.RelayBatch;
import io.varve.proto.internal.v1.SessionPacket;
import io.varve.proto.internal.v1.ShardBatch;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The relay's end of its channel to one shard. The shard confirms a new channel before packets flow. After a gap, a silence or a change of leader, the
 * relay opens a new one and attaches its connections again (M12). <i>Confined to the loop.</i>
 */
final class RelayChannel {
    private static final long OPEN_TIMEOUT_MILLIS = 1000;

    /** Connections are closed when their shard has been unreachable for this long. */
    private static final long UNREACHABLE_MILLIS = 30_000;

    final Map<Long, RelayedConnection> connections = new LinkedHashMap<>();
    private final Cores cores;
    private final int shard;
    private final Set<RelayedConnection> withEvents = new LinkedHashSet<>();
    private MqttView.Leader leader = MqttView.Leader.NONE;
    private RelayBatch.Builder batch = RelayBatch.newBuilder();
    private int batchBytes;
    private boolean open;
    private long number;
    private long sent;
    private long received;
    private long sentMillis;
    private long heardMillis;

    RelayChannel(Cores cores, int shard) {
        this.cores = cores;
        this.shard = shard;
        reopen();
    }

    boolean isOpen() {
        return open;
    }

    void send(DevicePacket.Builder packet, int bytes) {
        batch.addPackets(packet);
        batchBytes += bytes;
        if (batchBytes >= Peers.FRAME_BYTES) {
            sendBatch();
        }
    }

    void hasEvents(RelayedConnection connection) {
        withEvents.add(connection);
    }

    void receive(ShardBatch from) {
        if (from.getChannel() != number
                || from.getIncarnation() != cores.peers().incarnation()) {
            return;
        }
        if (from.getReset() || from.getSequence() != received) {
            close();
            return;
        }
        received++;
        heardMillis = cores.steadyMillis();
        if (!open) {
            open = true;
            connections.values().forEach(RelayedConnection::attach);
        }
        for (SessionPacket packet : from.getPacketsList()) {
            RelayedConnection connection = connections.get(packet.getConnection());
            if (connection != null) {
                connection.receive(packet, from);
            }
        }
    }

    void tick() {
        long now = cores.steadyMillis();
        if (!leader.equals(cores.view().leader(shard))
                || now - heardMillis >= (open ? Cores.SILENCE_MILLIS : OPEN_TIMEOUT_MILLIS)) {
            reopen();
        } else if (open && now - sentMillis >= Cores.HEARTBEAT_MILLIS) {
            sendBatch();
        }
        if (!open) {
            List.copyOf(connections.values()).forEach(connection -> connection.giveUpAfter(UNREACHABLE_MILLIS, now));
        }
    }

    /** Ends the channel. The next tick opens a new one, because the leader differs. */
    private void close() {
        open = false;
        number++;
        leader = MqttView.Leader.NONE;
        batch = RelayBatch.newBuilder();
        batchBytes = 0;
        List.copyOf(connections.values()).forEach(connection -> connection.detach(cores.steadyMillis()));
    }

    private void reopen() {
        close();
        leader = cores.view().leader(shard);
        sent = 0;
        received = 0;
        heardMillis = cores.steadyMillis();
        sendBatch();
    }

    void endTurn() {
        if (batch.getPacketsCount() > 0) {
            sendBatch();
        }
        if (!withEvents.isEmpty()) {
            withEvents.forEach(RelayedConnection::flushEvents);
            withEvents.clear();
        }
    }

    private void sendBatch() {
        cores.peers()
                .send(
                        leader.nodeId(),
                        LinkMessage.newBuilder()
                                .setRelay(
                                        batch.setShard(shard).setChannel(number).setSequence(sent++)));
        batch = RelayBatch.newBuilder();
        batchBytes = 0;
        sentMillis = cores.steadyMillis();
    }
}
