// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.Murmur2;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes the publishes of a shard's clients to the lanes of their partitions. */
final class Publishes {
    private static final long RETRY_MILLIS = 30_000;

    /** The most QoS 2 messages that a client may leave unreleased. */
    private static final int INTENTS_MAX = 1024;

    /** The same while the node's memory is full. It is the default Receive Maximum, so that an ordinary client is not refused. */
    private static final int INTENTS_IF_FULL = 64;

    record Target(PublishLane lane, String key) {}

    private final Shard shard;
    private final Map<DataPartition, PublishLane> lanes = new TreeMap<>();
    private final Set<Attachment> withOutcomes = new LinkedHashSet<>();
    private List<PublishLane> laneSnapshot = List.of(); // A lane can be added while another one sends.
    private long lastId;

    Publishes(Shard shard) {
        this.shard = shard;
    }

    /** Returns null if no route takes the name. A message with an intent stays in the intent's partition. */
    @Nullable
    Target target(MqttMessage message, @Nullable Intent intent) {
        String name = message.getTopic();
        Route route = shard.cores.view().routes().first(name);
        int partitions = route == null ? 0 : shard.cores.view().partitionCount(route.topicId());
        if (route == null || !route.inward() || partitions == 0) {
            return null;
        }
        String key = route.keyOf(name);
        DataPartition partition = intent != null && intent.partition != null
                ? intent.partition
                : new DataPartition(
                        route.topicId(),
                        Murmur2.partitionOf(
                                (route.publisherOrder() ? message.getClientId() : key).getBytes(UTF_8), partitions));
        return new Target(lanes.computeIfAbsent(partition, unused -> new PublishLane(shard, partition)), key);
    }

    /** Returns an id that no other intent of any shard has. */
    String nextId() {
        return shard.instance + "-" + Long.toString(++lastId, Character.MAX_RADIX);
    }

    void publish(Attachment from, int packetId, MqttMessage message) {
        Session session = from.session;
        Attachment.Outcome outcome = new Attachment.Outcome();
        from.outcomes.add(outcome);
        Intent known = message.getQos() == 2 ? session.intents.get(packetId) : null;
        Target target = target(message, known);
        if (known != null && known.appended) {
            settle(from, outcome, ReasonCodes.SUCCESS);
        } else if (target == null) {
            refuse(from, outcome, packetId, known, ReasonCodes.TOPIC_NAME_INVALID);
        } else if (known == null && !admit(session, message)) {
            if (message.getQos() == 0) {
                shard.cores.observer().dropped(MqttObserver.Drop.UNAVAILABLE, 1); // M11
            }
            settle(from, outcome, ReasonCodes.QUOTA_EXCEEDED);
        } else {
            Intent intent = message.getQos() == 2 && known == null ? addIntent(session, packetId) : known;
            if (intent != null && intent.from == null) {
                prepare(intent, target.lane(), then -> shard.writer.commit(session, then));
            }
            RetainedAdmission admission = known == null ? RetainedAdmission.ask(shard, from, message) : null;
            target.lane()
                    .add(new PublishLane.Item(
                            message,
                            target.key(),
                            intent,
                            from,
                            admission,
                            shard.cores.steadyMillis() + RETRY_MILLIS,
                            reason -> {
                                if (reason == PublishLane.TIMED_OUT && message.getQos() > 0) {
                                    shard.connections.drop(
                                            from,
                                            ReasonCodes.SERVER_BUSY,
                                            "a message could not be appended within 30 s");
                                } else if (reason != ReasonCodes.SUCCESS) {
                                    refuse(from, outcome, packetId, intent, reason);
                                } else {
                                    settle(from, outcome, reason);
                                }
                            }));
        }
    }

    /** M11: returns whether the node has room for a new publish, and reports the limit if it has not. */
    private boolean admit(Session session, MqttMessage message) {
        String why;
        if (message.getQos() == 2 && !hasRoomForIntent(session)) {
            why = "its session has " + session.intents.size() + " unreleased messages of QoS 2, and the limit is "
                    + INTENTS_MAX + ", or less while memory is short";
        } else if (shard.host.nodeSum(NodeQuantity.APPEND_BYTES)
                >= shard.cores.memory().appendBytes()) {
            why = "the messages that wait to be appended have reached the limit of "
                    + Sizes.of(shard.cores.memory().appendBytes());
        } else {
            return true;
        }
        shard.cores.observer().publishRefused(message, why);
        return false;
    }

    /** M11: a session can always have one, so that clients that never release theirs do not stop the others. */
    private boolean hasRoomForIntent(Session session) {
        return session.intents.isEmpty()
                || (session.intents.size() < INTENTS_MAX
                        && (session.intents.size() < INTENTS_IF_FULL
                                || !shard.cores.memory().isFull())
                        && shard.host.nodeSum(NodeQuantity.INTENTS) * HeapSizes.INTENT_BYTES
                                < shard.cores.limits().sessionBytes() / 2);
    }

    private Intent addIntent(Session session, int packetId) {
        Intent intent = new Intent(nextId());
        session.intents.put(packetId, intent);
        shard.intents++;
        return intent;
    }

    /** The client may use the packet id again as soon as it has the refusal, so the intent's removal commits first. */
    private void refuse(
            Attachment from, Attachment.Outcome outcome, int packetId, @Nullable Intent intent, int reason) {
        if (intent == null) {
            settle(from, outcome, reason);
            return;
        }
        intent.refusal = reason;
        if (from.session.intents.remove(packetId, intent)) {
            shard.intents--;
        }
        shard.writer.commit(from.session, () -> settle(from, outcome, reason));
    }

    /** M8: commits the intent with a lower bound of its offset, before the lane appends the message. */
    void prepare(Intent intent, PublishLane lane, Consumer<Runnable> commit) {
        intent.partition = lane.partition;
        lane.withOffset(offset -> {
            if (intent.from == null) {
                intent.from = new Ref(lane.partition, offset);
                commit.accept(() -> intent.committed = true);
            }
        });
    }

    private void settle(Attachment from, Attachment.Outcome outcome, int reason) {
        outcome.reason = reason;
        withOutcomes.add(from);
    }

    void release(Attachment from, int packetId) {
        int reason =
                from.session.intents.remove(packetId) == null ? ReasonCodes.PACKET_ID_NOT_FOUND : ReasonCodes.SUCCESS;
        if (reason == ReasonCodes.SUCCESS) {
            shard.intents--;
        }
        shard.writer.commit(
                from.session,
                () -> from.send(from.packet(packetId).setCompleted(true).setReason(reason))); // M2
    }

    void endTurn() {
        if (laneSnapshot.size() != lanes.size()) { // Lanes are never removed.
            laneSnapshot = new ArrayList<>(lanes.values());
        }
        laneSnapshot.forEach(PublishLane::send);
        if (!withOutcomes.isEmpty()) {
            withOutcomes.forEach(Attachment::reportOutcomes);
            withOutcomes.clear();
        }
    }
}
