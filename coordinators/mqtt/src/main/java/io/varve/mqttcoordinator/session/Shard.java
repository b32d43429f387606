// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.internal.v1.DevicePacket;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.proto.internal.v1.RelayBatch;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.proto.v1.MqttMessage;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The state of one partition of {@code __mqtt_state}. Its parts change that state first and store it afterwards, so a failed write is not rolled back:
 * the node loads a new instance.
 */
public final class Shard implements StateMachine {
    final int number;
    final ShardHost host;
    final Cores cores;
    final NavigableMap<String, Session> sessions = new TreeMap<>();
    final Map<PeerProcess, ShardChannel> channels = new LinkedHashMap<>();
    final ShardWriter writer = new ShardWriter(this);
    final Connections connections = new Connections(this);
    final Publishes publishes = new Publishes(this);
    final Wills wills = new Wills(this);
    final Registrations registrations = new Registrations(this);
    final Feeds feeds = new Feeds(this);
    final Subscriptions subscriptions = new Subscriptions(this);
    final Backlogs backlogs = new Backlogs(this);
    final Deliveries deliveries = new Deliveries(this);
    final RetainedMessages retained = new RetainedMessages(this);
    final Groups groups = new Groups(this);
    final Memberships memberships = new Memberships(this);
    final ShardAdmin admin = new ShardAdmin(this);
    final ShardCopies copies = new ShardCopies(this);
    int epoch;

    /** Distinguishes this load from all others, of all shards. */
    String instance = "";

    long appendBytes;
    long pendingOffsets;
    long intents;
    long sessionBytes;
    private long deliveryBytes;
    private boolean active;

    public Shard(int number, ShardHost host) {
        this.number = number;
        this.host = host;
        this.cores = host.cores();
    }

    public int number() {
        return number;
    }

    /** Returns the session of a client id. One that does not exist is removed again at its next commit. */
    Session session(String clientId) {
        return sessions.computeIfAbsent(clientId, id -> new Session(id, registrations.sessions));
    }

    @Override
    public void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        try {
            SessionRecords.load(this, requireNonNull(key), value);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the record at offset " + offset + " cannot be parsed", e);
        }
    }

    @Override
    public void begin(TopicsView topics) {
        active = true;
        epoch = host.begun(this);
        instance = Long.toUnsignedString(cores.peers().incarnation(), Character.MAX_RADIX) + "-" + cores.nextNumber();
        feeds.followRoutes();
        sessions.values().removeIf(session -> session.connection == null);
        connections.holders = cores.view().origins().holders();
        Map<DataPartition, DataPartition> partitions = new TreeMap<>();
        for (Session session : List.copyOf(sessions.values())) {
            StoredConnection stored = requireNonNull(session.connection);
            SessionRecords.restoreDelivery(session, partitions);
            intents += session.intents.size();
            pendingOffsets += session.pending.size();
            recountDeliveries(session);
            subscriptions.loaded(session);
            connections.loaded(session, stored);
            if (session.group != null) {
                groups.loaded(session, session.group);
            } else if (stored.getGroup()) { // Its creation was interrupted.
                connections.end(session);
            }
        }
        wills.begin();
        List.copyOf(retained.byName().values()).forEach(retained::beginCheck);
    }

    @Override
    public void end() {
        active = false;
        channels.values().forEach(ShardChannel::reset);
        host.ended(this);
    }

    @Override
    public void replay(long offset, Entry entry) {}

    @Override
    public void snapshot(long offset) {}

    @Override
    public void revertTo(long offset) {}

    @Override
    public void forgetBefore(long offset) {}

    @Override
    public void topicsChanged(TopicsChange change) {}

    public void viewChanged() {
        feeds.followRoutes();
        connections.followHolders();
    }

    /** Handles a relay's batch, and returns false if its channel is not open. */
    public boolean receive(PeerProcess origin, RelayBatch batch) {
        ShardChannel channel = channels.get(origin);
        if (channel != null && batch.getChannel() < channel.number) {
            return false;
        }
        if (channel != null && (batch.getChannel() > channel.number || batch.getSequence() != channel.received)) {
            close(channel); // M12
            channel = null;
        }
        if (channel == null) {
            if (batch.getSequence() != 0) {
                return false;
            }
            channel = new ShardChannel(cores, number, origin, batch.getChannel());
            channels.put(origin, channel);
            feeds.findEnds(List.copyOf(feeds.all()), channel.liveFrom, () -> {});
        }
        channel.received++;
        channel.heardMillis = cores.steadyMillis();
        for (DevicePacket packet : batch.getPacketsList()) {
            Attachment from = channel.attachments.get(packet.getConnection());
            if (packet.hasAttach()) {
                connections.attach(channel, packet.getConnection(), packet.getAttach());
            } else if (from != null) { // M3
                receive(from, packet);
            }
        }
        return true;
    }

    private void receive(Attachment from, DevicePacket packet) {
        int id = packet.getPacketId();
        switch (packet.getBodyCase()) {
            case PUBLISH -> publishes.publish(from, id, packet.getPublish());
            case RELEASE -> publishes.release(from, id);
            case DONE -> deliveries.done(from, id);
            case RECEIVED -> deliveries.received(from, id);
            case SUBSCRIBE ->
                subscriptions.subscribe(from, id, packet.getSubscribe().getSubscriptionsList());
            case UNSUBSCRIBE ->
                subscriptions.unsubscribe(from, id, packet.getUnsubscribe().getSubscriptionsList());
            case WRITTEN_BYTES -> deliveries.written(from, packet.getWrittenBytes());
            case CLOSE -> connections.close(from, packet.getClose());
            case ATTACH, BODY_NOT_SET -> {}
        }
    }

    private void close(ShardChannel channel) {
        channels.remove(channel.origin);
        channel.reset();
        List.copyOf(channel.attachments.values()).forEach(connections::detach);
    }

    public void handle(LinkRequest request, Responder responder) {
        if (request.hasRetained()) {
            retained.query(request.getRetained(), responder);
        } else if (request.getShare().getKind() == ShareRequest.Kind.KIND_VERIFY) {
            memberships.verify(request.getShare(), responder);
        } else if (request.hasShare()) {
            groups.handle(request.getShare(), responder);
        } else if (request.hasReserve()) {
            retained.quota.reserve(request.getReserve(), responder);
        } else if (request.hasAdmin()) {
            admin.handle(request.getAdmin(), responder);
        } else {
            responder.refuse("this node does not know the request");
        }
    }

    public void tick() {
        channels.values().stream()
                .filter(channel -> cores.steadyMillis() - channel.heardMillis >= Cores.SILENCE_MILLIS)
                .toList()
                .forEach(this::close);
        connections.tick();
        subscriptions.tick();
        retained.quota.tick();
        groups.tick();
        memberships.tick();
    }

    public void endTurn() {
        deliveries.endTurn();
        retained.endTurn();
        feeds.endTurn();
        publishes.endTurn();
        writer.endTurn();
        channels.values().forEach(ShardChannel::flush);
    }

    public MqttStatus status() {
        int subscribed = 0;
        long backlog = wills.count() + pendingOffsets;
        for (Session session : sessions.values()) {
            subscribed += session.subscriptions.size();
            backlog += session.inFlight.size() + session.scans.size();
        }
        long lagMillis =
                feeds.all().stream().mapToLong(feed -> feed.lagMillis).max().orElse(0);
        return new MqttStatus(
                number, sessions.size(), subscribed, registrations.count(), retained.count(), backlog, lagMillis);
    }

    /** Updates the shard's sum after a session's will or subscriptions have changed. */
    void recount(Session session) {
        long bytes = session.heapBytes();
        sessionBytes += bytes - session.countedBytes;
        session.countedBytes = bytes;
    }

    /** Updates the shard's sum when a session is loaded or stored. */
    void recountDeliveries(Session session) {
        int bytes = session.connection == null ? 0 : HeapSizes.ofDeliveries(session);
        deliveryBytes += bytes - session.countedDeliveryBytes;
        session.countedDeliveryBytes = bytes;
    }

    @Override
    public long heapBytes() {
        long attachments = 0;
        for (ShardChannel channel : channels.values()) {
            attachments += channel.attachments.size();
        }
        return (long) HeapSizes.SESSION_BYTES * sessions.size()
                + HeapSizes.ATTACHMENT_BYTES * attachments
                + sessionBytes
                + deliveryBytes
                + wills.heapBytes
                + HeapSizes.PENDING_BYTES * pendingOffsets
                + HeapSizes.INTENT_BYTES * intents
                + retained.quota.bytes
                + (long) HeapSizes.RETAINED_BYTES * retained.quota.names;
    }

    /** M11: returns whether the node's memory has room for new state of a client, and counts a refusal if it has not. */
    boolean admit(long bytes) {
        return cores.memory().shards().admit(bytes);
    }

    /** M11: returns whether the node's subscriptions and wills have used up their heap. */
    boolean isFull(long uncountedBytes) {
        return host.nodeSum(NodeQuantity.SESSION_BYTES) + uncountedBytes
                >= cores.limits().sessionBytes();
    }

    boolean isExpired(MqttMessage message) {
        return message.hasExpirySeconds()
                && cores.wallMillis() - message.getTimestampMs() > message.getExpirySeconds() * 1000;
    }

    boolean dropIfExpired(MqttMessage message) {
        boolean expired = isExpired(message);
        if (expired) {
            cores.observer().dropped(MqttObserver.Drop.EXPIRED, 1);
        }
        return expired;
    }

    /** Retention has deleted records before they were matched. How many of them would have matched is unknown. */
    void countDeleted(long offsets) {
        if (offsets > 0 && registrations.count() > 0) {
            cores.observer().dropped(MqttObserver.Drop.RETENTION, offsets);
        }
    }

    void post(Runnable task) {
        cores.loop().post(() -> {
            if (active) {
                task.run();
            }
        });
    }

    void read(Ref from, ReadMessages.Builder read, Consumer<LinkResponse> then) {
        read.setPosition(from.position())
                .setLeaderEpoch(cores.view().leader(from.partition()).epoch())
                .setRoutesVersion(cores.view().routes().version());
        callDispatcher(from.partition(), LinkRequest.newBuilder().setRead(read), then);
    }

    void callDispatcher(DataPartition partition, LinkRequest.Builder request, Consumer<LinkResponse> then) {
        call(view -> view.leader(partition), request.setShard(number), then);
    }

    void callShard(int shard, LinkRequest.Builder request, Consumer<LinkResponse> then) {
        call(view -> view.leader(shard), request.setShard(shard), then);
    }

    private void call(
            Function<MqttView, MqttView.Leader> target, LinkRequest.Builder request, Consumer<LinkResponse> then) {
        cores.calls().call(target, request, response -> {
            if (active) {
                then.accept(response);
            }
        });
    }
}
