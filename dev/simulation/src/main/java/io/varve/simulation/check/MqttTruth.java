// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.LogRecord;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** The committed messages of a run with MQTT, and what its checks share. */
final class MqttTruth {
    /** One committed record. A message of QoS 1 may have several. */
    record Logged(PartitionTruth partition, int offset, MqttMessage message) {
        boolean isTrimmed() {
            return offset < partition.decidedStart;
        }

        @Override
        public String toString() {
            return idOf(message) + " (" + message.getTopic() + ", QoS " + message.getQos() + ", partition "
                    + partition.id.partition() + ", offset " + offset + ")";
        }
    }

    final Evidence evidence;
    final Map<String, Long> counts = new TreeMap<>();
    /** The records of each staged batch of the routed topic and of the state topic, by batch id. */
    final Map<Long, List<LogRecord>> batches = new HashMap<>();

    final Set<PartitionTruth> shards = new LinkedHashSet<>();
    /** The records of each routed partition, by offset. */
    final Map<PartitionTruth, List<Logged>> logs = new LinkedHashMap<>();

    /** The partitions of {@link #logs} whose route is removed. */
    final Set<PartitionTruth> unrouted = new HashSet<>();

    /** The client ids whose shard has lost records. Such a device and its session may disagree about subscriptions and packet ids. */
    final Set<String> lostSessions = new HashSet<>();

    /** The client ids that have connected to a shard after it lost records. */
    final Set<String> sessionsAfterLoss = new HashSet<>();

    LongSupplier wallMillis = () -> 0;
    boolean hasTrueClocks;

    private final Map<String, List<Logged>> copies = new HashMap<>();
    private final Map<String, List<Logged>> retained = new TreeMap<>();
    private final Map<PartitionTruth, BitSet> lostOffsets = new HashMap<>();
    private final Map<PartitionTruth, Long> lowestLossOffsets = new HashMap<>();

    MqttTruth(Evidence evidence) {
        this.evidence = evidence;
    }

    /** The content type identifies a message, because the payload that deletes a retained message is empty. */
    static String idOf(MqttMessage message) {
        return message.getContentType();
    }

    void add(Logged logged) {
        Objects.requireNonNull(logs.get(logged.partition())).add(logged);
        copies.computeIfAbsent(idOf(logged.message()), id -> new ArrayList<>()).add(logged);
        if (logged.message().getRetain()) {
            retained.computeIfAbsent(logged.message().getTopic(), name -> new ArrayList<>())
                    .add(logged);
        }
    }

    List<Logged> copiesOf(MqttMessage message) {
        return copies.getOrDefault(idOf(message), List.of());
    }

    /** Returns the last retained record of each name that has stayed in one partition, unless a trim or a loss may have hidden it from its shard. */
    List<Logged> lastRetained() {
        return retained.values().stream()
                .filter(all -> all.stream()
                        .map(Logged::partition)
                        .allMatch(one ->
                                one.deleted || one == all.get(all.size() - 1).partition()))
                .map(all -> all.get(all.size() - 1))
                .filter(last -> !last.isTrimmed() && !isLost(last))
                .toList();
    }

    Map<PartitionTruth, Integer> endOffsets() {
        Map<PartitionTruth, Integer> ends = new HashMap<>();
        logs.forEach((partition, log) -> ends.put(partition, log.size()));
        return ends;
    }

    /** Whether a record may be missing at a subscriber. Each such loss must have been counted (M11). */
    boolean mayBeDropped(Logged logged) {
        MqttMessage message = logged.message();
        boolean isExpired = message.hasExpirySeconds()
                && (!hasTrueClocks
                        || wallMillis.getAsLong() >= message.getTimestampMs() + 1000 * message.getExpirySeconds());
        return (isExpired && counts.containsKey(nameOf(MqttObserver.Drop.EXPIRED)))
                || (logged.isTrimmed() && counts.containsKey(nameOf(MqttObserver.Drop.RETENTION)));
    }

    /** M11: whether a node has had no memory for a retained message of a new name. */
    boolean wasRetainingRefused() {
        return counts.containsKey(nameOf(MqttObserver.Drop.RETAINED_LIMIT));
    }

    static String nameOf(MqttObserver.Drop reason) {
        return "dropped as " + reason;
    }

    /** A routed partition has lost records, or it or its route was deleted or has returned. */
    void lose(LossTracker.Change change) {
        lostOffsets.computeIfAbsent(change.partition(), unused -> new BitSet()).set((int) change.fromOffset(), (int)
                change.endOffset());
        if (change.isTruncation()) {
            lowestLossOffsets.merge(change.partition(), change.fromOffset(), Math::min);
            Objects.requireNonNull(logs.get(change.partition())).removeIf(one -> one.offset() >= change.fromOffset());
        }
    }

    /** Whether a record is lost, or has the offset of a lost one. A shard notices a truncation only while the log ends below its position. */
    boolean isLost(Logged logged) {
        BitSet offsets = lostOffsets.get(logged.partition());
        return logged.partition().deleted
                || unrouted.contains(logged.partition())
                || (offsets != null && offsets.get(logged.offset()));
    }

    /** Whether the record is above a loss in its partition, or the device's shard has had a loss. */
    boolean followsLoss(Logged logged, String clientId) {
        return logged.offset() >= lowestLossOffsets.getOrDefault(logged.partition(), Long.MAX_VALUE)
                || sessionsAfterLoss.contains(clientId);
    }

    /** Whether the will was due, or may have been, while its topic had no route. The drop must have been counted (M11). */
    boolean mayHaveRefusedWill(MqttConnection connection) {
        return connection.precedesRecovery && counts.containsKey(nameOf(MqttObserver.Drop.WILL_REFUSED));
    }

    void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    void fail(String invariant, String clientId, String text) {
        if (!lostSessions.contains(clientId)) {
            evidence.report(invariant, null, text);
        }
    }
}
