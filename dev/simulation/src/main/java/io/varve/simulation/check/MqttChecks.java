// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import com.google.protobuf.ByteString;
import io.varve.metadata.image.MetadataImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.route.MqttRecords;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.ConnectionId;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.Murmur2;
import io.varve.simulation.check.MqttTruth.Logged;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Compares what devices send and receive with the committed records. It checks publishes (I48, I51) and windows (M10) itself, and passes the rest to
 * {@link MqttInbox}, {@link MqttSessions} and {@link MqttState}.
 */
public final class MqttChecks implements MqttObserver {
    /** The name of the routed topic begins with this. */
    public static final String TOPIC = "mqtt";

    private static final int INITIAL_PARTITIONS = 2;
    private static final String WILL = "will";
    private static final int BATCH_BYTES_MAX = 1 << 20;

    private record Publisher(String clientId, LogId partition) {}

    private record OrderedTopic(MqttConnection from, LogId partition, String name, int qos) {}

    private final MqttTruth truth;
    private final MqttSessions sessions;
    private final MqttState state;
    private final List<MqttConnection> connections = new ArrayList<>();
    private final List<MqttSubscription> subscriptions = new ArrayList<>();
    private final Map<String, MqttInbox> lasting = new TreeMap<>();
    private final Map<String, Set<String>> receivedByGroup = new HashMap<>();
    private final Map<Publisher, MqttConnection> lastPublishers = new HashMap<>();
    private final Map<OrderedTopic, Integer> lastMessages = new HashMap<>();
    private final Set<String> refused = new HashSet<>();
    private final LossTracker losses = new LossTracker();
    private int lastMessage;
    private int lastMessageBeforeRecovery;
    private boolean isRecovering;
    private boolean hasLostState;

    MqttChecks(Evidence evidence) {
        this.truth = evidence.mqtt;
        this.sessions = new MqttSessions(truth);
        this.state = new MqttState(truth, sessions);
    }

    /**
     * @param hasTrueClocks whether the wall clocks of all nodes agree with {@code wallMillis}
     * @param isGraceful whether the run has no fault but a rolling restart
     */
    public void begin(LongSupplier wallMillis, boolean hasTrueClocks, boolean isGraceful) {
        truth.wallMillis = wallMillis;
        truth.hasTrueClocks = hasTrueClocks;
        sessions.isGraceful = isGraceful;
    }

    /** Returns how often each kind of event occurred. */
    public Map<String, Long> counts() {
        return new TreeMap<>(truth.counts);
    }

    /** Returns what is missing at the end of a run, given the gauges of all shards. */
    public List<Violation> missing(List<MqttStatus> shards) {
        List<Violation> missing = new ArrayList<>();
        lasting.values().forEach(inbox -> inbox.addMissing(receivedByGroup, missing));
        sessions.addMissing(missing);
        state.addMissing(shards, missing);
        shards.stream()
                .filter(shard -> shard.backlog() > 0)
                .forEach(shard -> missing.add(new Violation("L12", null, "a backlog is left in " + shard)));
        return missing;
    }

    // ---- losses

    /** A metadata image is committed, which may have removed the route, deleted a partition or permitted a loss. */
    public void imageCommitted(MetadataImage image) {
        for (PartitionTruth partition : truth.logs.keySet()) {
            boolean hasRoute = image.mqttRoutes().list().stream()
                    .anyMatch(route -> route.topicId().equals(partition.id.topicId()));
            // A route covers only the records that follow its creation.
            if (hasRoute ? truth.unrouted.remove(partition) : truth.unrouted.add(partition)) {
                truth.lose(new LossTracker.Change(partition, 0, partition.committed.endOffset(), false));
                beginRecovery();
            }
        }
        noteLosses();
    }

    void noteLosses() {
        for (LossTracker.Change change : losses.poll(truth.evidence.partitions())) {
            PartitionTruth partition = change.partition();
            if (truth.shards.contains(partition)) {
                truth.count("losses of state");
                hasLostState = true;
                state.forget(partition);
                advanced(partition, 0);
                lasting.values().forEach(MqttInbox::exemptSharedSubscriptions);
                beginRecovery();
            } else if (truth.logs.containsKey(partition)) {
                truth.count(partition.deleted ? "routed partitions deleted" : "losses of messages");
                truth.lose(change);
                beginRecovery();
            }
        }
    }

    private void beginRecovery() {
        isRecovering = true;
        connections.forEach(connection -> connection.precedesRecovery = true);
    }

    /** Whether there has been a loss or a deletion since the last call of {@link #recovered}. */
    public boolean isRecovering() {
        return isRecovering;
    }

    /** Whether that loss was in the state topic. */
    public boolean hasLostState() {
        return hasLostState;
    }

    /** The topics have leaders again, and every running node knows them and the route. */
    public void recovered() {
        if (hasLostState) {
            lasting.values().forEach(MqttInbox::exemptSharedSubscriptions);
        }
        isRecovering = false;
        hasLostState = false;
        lastMessageBeforeRecovery = lastMessage;
    }

    // ---- logs

    /** A replica of any partition has staged a batch. */
    public void staged(LogId id, String partitionName, long batchId, ByteBuffer batch) {
        if (partitionName.startsWith(MqttNode.STATE_TOPIC)) {
            truth.shards.add(truth.evidence.partition(id));
        } else if (partitionName.startsWith(TOPIC)) {
            truth.logs.computeIfAbsent(truth.evidence.partition(id), unused -> new ArrayList<>());
        } else {
            return;
        }
        truth.batches.computeIfAbsent(batchId, unused -> {
            List<LogRecord> records = new ArrayList<>();
            BatchReader.of(
                            ByteBuffer.allocate(batch.remaining())
                                    .put(batch.duplicate())
                                    .flip(),
                            BATCH_BYTES_MAX)
                    .forEachRemaining(records::add);
            return records;
        });
    }

    /** The committed batches of a partition from {@code fromIndex} on are new. */
    void advanced(PartitionTruth partition, int fromIndex) {
        List<Logged> log = truth.logs.get(partition);
        if (log == null && !truth.shards.contains(partition)) {
            return;
        }
        for (int i = fromIndex; i < partition.committed.size(); i++) {
            for (LogRecord record : Objects.requireNonNull(
                    truth.batches.get(partition.committed.at(i).batchId()))) {
                if (log == null) {
                    state.committed(partition, record);
                } else {
                    String name = StandardCharsets.UTF_8
                            .decode(Objects.requireNonNull(record.key()).duplicate())
                            .toString();
                    committed(new Logged(partition, log.size(), MqttRecords.messageOf(record, name)));
                }
            }
        }
    }

    private void committed(Logged logged) {
        MqttMessage message = logged.message();
        MqttConnection from =
                connections.get(Integer.parseInt(message.getCorrelationData().toStringUtf8()));
        boolean isWill = MqttTruth.idOf(message).startsWith(WILL);
        List<Logged> copies = truth.copiesOf(message);
        if (truth.isLost(logged)) {
            truth.add(logged);
            return;
        }
        if (!copies.isEmpty()) {
            truth.count("records appended again");
            // The search of M8 cannot find a record that a trim or a loss has deleted.
            boolean isHidden = (isWill || message.getQos() == 2)
                    && copies.stream().allMatch(one -> one.isTrimmed() || truth.isLost(one));
            if (isHidden) {
                truth.count("records appended again after a trim or a loss");
            } else if (isWill || message.getQos() != 1) {
                truth.fail(
                        isWill ? "I50" : "I51", from.clientId(), logged + " is already in the log as " + copies.get(0));
            }
        }
        if (isWill) {
            sessions.willCommitted(from, logged);
        } else {
            checkOrder(from, logged, copies.isEmpty());
        }
        truth.add(logged);
    }

    private void checkOrder(MqttConnection from, Logged logged, boolean isFirstCopy) {
        MqttMessage message = logged.message();
        MqttConnection before = lastPublishers.put(new Publisher(from.clientId(), logged.partition().id), from);
        if (before != null && before.order > from.order) {
            truth.fail("I48", from.clientId(), logged + " of " + from + " follows a record of the newer " + before);
        }
        int number = Integer.parseInt(MqttTruth.idOf(message));
        int highest = lastMessages.merge(
                new OrderedTopic(from, logged.partition().id, message.getTopic(), message.getQos()), number, Math::max);
        // A message whose refusal was lost is repeated, and may then be accepted after its successors.
        boolean mayBeRefused =
                isRecovering || number <= lastMessageBeforeRecovery || refused.contains(MqttTruth.idOf(message));
        if (isFirstCopy && highest > number && !hasMoved(logged) && !mayBeRefused) {
            truth.fail("M5", from.clientId(), logged + " of " + from + " follows its later message " + highest);
        }
    }

    /** Whether added partitions have moved the record's key, which may break its order. */
    private boolean hasMoved(Logged logged) {
        byte[] key = logged.message().getTopic().getBytes(StandardCharsets.UTF_8);
        int partitions = truth.evidence
                .cluster
                .committed()
                .topic(logged.partition().id.topicId())
                .map(topic -> topic.partitions().size())
                .orElse(0);
        return IntStream.rangeClosed(INITIAL_PARTITIONS, partitions)
                .anyMatch(count ->
                        Murmur2.partitionOf(key, count) != logged.partition().id.partition());
    }

    // ---- nodes

    public void count(String what) {
        truth.count(what);
    }

    @Override
    public void dropped(MqttObserver.Drop reason, long messages) {
        truth.counts.merge(MqttTruth.nameOf(reason), messages, Long::sum);
    }

    @Override
    public void notRetained(MqttMessage message, String why) {
        refused.add(MqttTruth.idOf(message));
    }

    @Override
    public void scanned(long bytes) {
        truth.count("pages scanned for backlogs");
    }

    /** A node passes a connection to its relay. */
    public void opened(MqttConnection connection, ConnectionId id) {
        sessions.opened(connection, id);
    }

    /** The shard has confirmed a DISCONNECT with reason code 0. */
    public void disconnectConfirmed(MqttConnection connection) {
        sessions.disconnectConfirmed(connection);
    }

    // ---- devices

    /**
     * Returns a new connection, whose will has an id.
     *
     * @param isLasting whether one device has the client id to itself, and never lets its session end
     */
    public MqttConnection newConnection(AttachConnection.Builder connect, boolean isLasting) {
        int number = connections.size();
        if (connect.hasWill()) {
            connect.getWillBuilder()
                    .setContentType(WILL + number)
                    .setCorrelationData(ByteString.copyFromUtf8(Integer.toString(number)));
        }
        MqttInbox inbox = isLasting
                ? lasting.computeIfAbsent(connect.getClientId(), id -> new MqttInbox(truth, id, true))
                : new MqttInbox(truth, connect.getClientId(), false);
        connections.add(new MqttConnection(number, connect.build(), inbox));
        connections.get(number).precedesRecovery = isRecovering;
        return connections.get(number);
    }

    /** Gives a message its id, and returns a packet id that no other publish of the run has. */
    public int newMessage(MqttMessage.Builder message) {
        message.setContentType(Integer.toString(++lastMessage));
        return lastMessage;
    }

    /** Returns the packet to send, which names its connection. */
    public FromDevice publishing(MqttConnection connection, int packetId, MqttMessage.Builder message) {
        message.setCorrelationData(ByteString.copyFromUtf8(Integer.toString(connection.number)));
        FromDevice.Publish publish = new FromDevice.Publish(packetId, message.build(), 0, 0);
        connection.unanswered.add(publish);
        return publish;
    }

    /** Returns the packet to send, with a subscription identifier of its own. */
    public FromDevice subscribing(MqttConnection connection, int packetId, MqttSubscription.Builder options) {
        MqttSubscription subscription =
                options.setIdentifier(subscriptions.size() + 1).build();
        subscriptions.add(subscription);
        connection.inbox.subscribing(subscription);
        return new FromDevice.Subscribe(packetId, List.of(subscription));
    }

    /** A device sends a packet. */
    public void sending(MqttConnection connection, FromDevice packet) {
        if (packet instanceof FromDevice.Done done) {
            connection.openPacketIds.remove(done.packetId());
        } else if (packet instanceof FromDevice.Unsubscribe unsubscribe) {
            connection.inbox.unsubscribing(unsubscribe.filters().get(0));
        } else if (packet instanceof FromDevice.Close close) {
            connection.hasSentDisconnect = close.normal();
        }
    }

    /** The device has given up the socket, or has seen it close. */
    public void ended(MqttConnection connection) {
        connection.isEndedByDevice = true;
    }

    /** A packet has reached a device. */
    public void arrived(MqttConnection connection, ToDevice packet) {
        if (packet instanceof ToDevice.Accepted accepted) {
            truth.count(accepted.sessionPresent() ? "sessions resumed" : "sessions created");
            connection.inbox.isInherited = accepted.sessionPresent() && !connection.inbox.isLasting;
            connection.resumedAt = accepted.sessionPresent() ? truth.endOffsets() : Map.of();
            sessions.accepted(connection, accepted.sessionPresent());
        } else if (packet instanceof ToDevice.Published published) {
            published(connection, published);
        } else if (packet instanceof ToDevice.Subscribed answer
                && answer.reasons().get(0) < ReasonCodes.UNSPECIFIED_ERROR) {
            truth.count("subscriptions");
            if (!state.wasCommitted(connection.inbox.subscribed()) && connection.inbox.isLasting) {
                truth.fail(
                        "M2",
                        connection.clientId(),
                        connection + " has a SUBACK for a subscription that is not committed");
            }
        } else if (packet instanceof ToDevice.Unsubscribed) {
            connection.inbox.unsubscribed();
        } else if (packet instanceof ToDevice.Deliver deliver && deliver.qos() > 0) {
            if (!connection.openPacketIds.add(deliver.packetId())
                    || connection.openPacketIds.size() > connection.connect.getReceiveMaximum()) {
                truth.fail(
                        "M10",
                        connection.clientId(),
                        connection + " got packet id " + deliver.packetId() + ", has " + connection.openPacketIds
                                + " open, and a window of " + connection.connect.getReceiveMaximum());
            }
        } else if (packet instanceof ToDevice.Closed closed) {
            sessions.lost(connection, closed.why());
        }
    }

    private void published(MqttConnection connection, ToDevice.Published answer) {
        FromDevice.Publish oldest = connection.unanswered.remove();
        if (oldest.packetId() != answer.packetId()) {
            truth.fail(
                    "M1",
                    connection.clientId(),
                    connection + " has an answer for packet " + answer.packetId() + " before one for "
                            + oldest.packetId());
        } else if (answer.reason() == ReasonCodes.SUCCESS) {
            truth.count("publishes of QoS " + answer.qos());
            countShare("publishes", connection, truth.copiesOf(oldest.message()));
            if (answer.qos() > 0 && truth.copiesOf(oldest.message()).isEmpty()) {
                truth.fail(
                        "I51",
                        connection.clientId(),
                        "message " + MqttTruth.idOf(oldest.message()) + " of " + connection
                                + " is acknowledged, but not committed");
            }
        } else if (answer.qos() > 0) {
            truth.count("publishes refused");
        }
    }

    /** A device passes a message to its application. It leaves out the repetitions of QoS 2 that it recognizes by their packet id. */
    public void received(MqttConnection connection, ToDevice.Deliver deliver) {
        List<Logged> copies = truth.copiesOf(deliver.message());
        List<MqttSubscription> matched = deliver.subscriptionIds().stream()
                .map(id -> subscriptions.get(id - 1))
                .toList();
        int granted = matched.stream().mapToInt(MqttSubscription::getQos).max().orElse(0);
        truth.count(deliver.retain() ? "deliveries of retained messages" : "deliveries of QoS " + deliver.qos());
        countShare("deliveries", connection, copies);
        if (copies.stream().noneMatch(one -> one.message().equals(deliver.message()))) {
            truth.fail(
                    "I46",
                    connection.clientId(),
                    connection + " received message " + MqttTruth.idOf(deliver.message()) + ", which is not committed");
        } else if (!deliver.duplicate()
                && !matched.isEmpty()
                && copies.stream().noneMatch(truth::isLost)
                && copies.get(0).offset()
                        >= connection.resumedAt.getOrDefault(copies.get(0).partition(), 0)
                && deliver.qos() != Math.min(granted, deliver.message().getQos())) {
            truth.fail(
                    "I46",
                    connection.clientId(),
                    connection + " received " + copies.get(0) + " with QoS " + deliver.qos() + ", but was granted "
                            + granted);
        } else if (matched.size() == 1 && MqttFilters.isShared(matched.get(0).getFilter())) {
            truth.count("deliveries to shared subscriptions");
            receivedByGroup
                    .computeIfAbsent(matched.get(0).getFilter(), unused -> new HashSet<>())
                    .add(MqttTruth.idOf(deliver.message()));
        } else {
            connection.inbox.received(deliver, copies);
        }
    }

    private void countShare(String what, MqttConnection connection, List<Logged> copies) {
        boolean isExempt = truth.lostSessions.contains(connection.clientId())
                || copies.stream().anyMatch(truth::isLost);
        truth.count(what + (isExempt ? " exempted" : " checked"));
    }
}
