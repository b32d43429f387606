// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Peers;
import io.varve.proto.internal.v1.DeliverMessage;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.SessionPacket;
import io.varve.proto.internal.v1.ShardBatch;
import io.varve.proto.v1.MqttMessage;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** The shard's end of the channel from one relay (M12). */
final class ShardChannel {
    private static final int PACKETS_MAX = Peers.FRAME_BYTES / 64;

    final PeerProcess origin;
    final long number;
    final Map<Long, Attachment> attachments = new LinkedHashMap<>();

    /** M9: the log's ends when the channel opened. An earlier channel may have delivered what is below them. */
    final Offsets liveFrom = new Offsets();

    long received;
    long heardMillis;
    boolean ended;
    private final Cores cores;
    private final int shard;
    private ShardBatch.Builder batch = ShardBatch.newBuilder();

    /** The index of each message of the batch. A message that fans out is one object. The map is never iterated. */
    private IdentityHashMap<MqttMessage, Integer> indexes = new IdentityHashMap<>();

    private int messageBytes;
    private long sent;
    private long sentMillis;

    ShardChannel(Cores cores, int shard, PeerProcess origin, long number) {
        this.cores = cores;
        this.shard = shard;
        this.origin = origin;
        this.number = number;
    }

    void send(SessionPacket.Builder packet) {
        if (ended) {
            return;
        }
        batch.addPackets(packet);
        if (batch.getPacketsCount() >= PACKETS_MAX) {
            sendBatch();
        }
    }

    void deliver(SessionPacket.Builder packet, DeliverMessage.Builder flags, MqttMessage message) {
        if (ended) {
            return;
        }
        Integer index = indexes.get(message);
        if (index == null) {
            if (messageBytes >= Peers.FRAME_BYTES) {
                sendBatch();
            }
            index = batch.getMessagesCount();
            indexes.put(message, index);
            batch.addMessages(message);
            messageBytes += message.getSerializedSize();
        }
        send(packet.setDeliver(flags.setMessage(index)));
    }

    /** Sends the packets of this turn, or a heartbeat if one is due. */
    void flush() {
        if (batch.getPacketsCount() > 0 || sent == 0 || cores.steadyMillis() - sentMillis >= Cores.HEARTBEAT_MILLIS) {
            sendBatch();
        }
    }

    void reset() {
        batch = ShardBatch.newBuilder().setReset(true);
        sendBatch();
        ended = true;
    }

    private void sendBatch() {
        batch.setShard(shard)
                .setIncarnation(origin.incarnation())
                .setChannel(number)
                .setSequence(sent++);
        cores.peers().send(origin.nodeId(), LinkMessage.newBuilder().setShard(batch));
        batch = ShardBatch.newBuilder();
        if (!indexes.isEmpty()) {
            indexes = new IdentityHashMap<>();
        }
        messageBytes = 0;
        sentMillis = cores.steadyMillis();
    }
}
