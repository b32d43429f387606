// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Everything that the invariants share. */
final class Evidence {
    final ClusterView cluster;
    final Ledger ledger = new Ledger();
    final GroupTruth groups = new GroupTruth();
    final TransactionTruth transactions = new TransactionTruth(this::partition);
    final QueueTruth queues = new QueueTruth(this);
    final MqttTruth mqtt = new MqttTruth(this);
    final UserLogs userLogs = new UserLogs(this);
    private final Map<LogId, PartitionTruth> partitions = new LinkedHashMap<>();
    private final List<Violation> violations = new ArrayList<>();
    private final Map<String, Long> logCounts = new TreeMap<>();

    Evidence(ClusterView cluster) {
        this.cluster = cluster;
    }

    PartitionTruth partition(LogId id) {
        return partitions.computeIfAbsent(id, PartitionTruth::new);
    }

    /** All that were ever heard of, in that order. */
    Collection<PartitionTruth> partitions() {
        return partitions.values();
    }

    ReplicaMirror replica(int node, LogId id) {
        return partition(id).replica(node);
    }

    /** Of a sound replica of a running node; else null. */
    @Nullable
    ReplicaView sound(ReplicaMirror replica) {
        ReplicaView view = cluster.replica(replica.node, replica.id());
        return view != null && view.isSound() ? view : null;
    }

    /** Whether the node's process is the one that the metadata has registered. */
    boolean isCurrent(int node) {
        MetadataImage image = cluster.committed();
        long epoch = cluster.brokerEpoch(node);
        return epoch >= 0 && image.broker(node).map(b -> b.epoch() == epoch).orElse(false);
    }

    /** Adds to a counter of the log checks. */
    void count(String what, long amount) {
        logCounts.merge(what, amount, Long::sum);
    }

    Map<String, Long> logCounts() {
        Map<String, Long> all = new TreeMap<>(logCounts);
        partitions().forEach(one -> one.losses().forEach(loss -> all.merge("permitted losses", 1L, Long::sum)));
        return all;
    }

    void report(String invariant, @Nullable LogId id, String text) {
        violations.add(new Violation(invariant, id, Objects.requireNonNull(text)));
    }

    List<Violation> violations() {
        return violations;
    }
}
