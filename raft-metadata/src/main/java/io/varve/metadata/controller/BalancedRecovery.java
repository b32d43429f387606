// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicsImage;
import io.varve.metadata.machine.RepairWaits;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;

/**
 * The automatic unclean recovery of partitions with no replica that is known to be complete (P31). It waits for all members of the last
 * known ELR, or with {@code cautious} for all replicas, queries them and every other live replica, and elects the most complete log. It also compares the logs of ELR members that have
 * crashed, whatever the topic's recovery is (H9). <i>Confined to the controller's loop.</i> Its state is not replicated, so a new controller
 * queries again.
 */
final class BalancedRecovery {

    /** The maximum number of elections in one command. */
    static final int MAX_BATCH = 500;

    private static final long RETRY_NANOS = 1_000_000_000;
    // How long to wait for a replica outside the last known ELR, and for the other members of the ELR.
    private static final long REPORT_TIMEOUT_NANOS = 10_000_000_000L;

    private final BrokerPort port;
    private final Map<BrokerRef, ReplicaQueryQueue> queues = new LinkedHashMap<>();
    private final Map<ReplicaId, Case> cases = new TreeMap<>();
    // The inputs of the last scan, which is repeated only when they change.
    private @Nullable TopicsImage scannedTopics;
    private @Nullable PSortedMap<Integer, ?> scannedBrokers;

    BalancedRecovery(BrokerPort port) {
        this.port = port;
    }

    /** A partition to recover, at one partition epoch. No replica can append while that epoch lasts. */
    private static final class Case {
        final int partitionEpoch;
        final int leaderEpoch;
        final Map<Integer, NodeReport> reports = new TreeMap<>();
        final Map<BrokerRef, Asked> asked = new LinkedHashMap<>();
        // H9: since when an ELR member has been ready to lead. Other members that register do not extend the wait.
        @Nullable
        Long readySinceNanos;

        Case(PartitionImage p, @Nullable Case earlier) {
            this.partitionEpoch = p.partitionEpoch();
            this.leaderEpoch = p.leaderEpoch();
            this.readySinceNanos =
                    earlier != null && earlier.leaderEpoch == leaderEpoch ? earlier.readySinceNanos : null;
        }

        boolean hasReport(BrokerRef broker) {
            var report = reports.get(broker.nodeId());
            return report != null && report.brokerEpoch() == broker.brokerEpoch();
        }
    }

    /** When a node was asked about a partition. */
    private record Asked(long firstNanos, long lastNanos) {}

    void clear() {
        cases.clear();
        queues.clear();
        scannedTopics = null;
        scannedBrokers = null;
    }

    /** Returns whether a partition has no leader, ISR or ELR, and does not leave its recovery to an operator. */
    static boolean needsRecovery(TopicImage topic, PartitionImage p) {
        return !p.hasLeader()
                && p.isr().isEmpty()
                && p.elr().isEmpty()
                && !TopicConfigCatalog.MANUAL.equals(
                        TopicConfigCatalog.value(topic, TopicConfigCatalog.UNCLEAN_RECOVERY));
    }

    /** A flushed replica that is missing may have acknowledged records that the others have lost, and the election would truncate them. */
    private static boolean awaitsAll(TopicImage topic) {
        return topic.durability() == Durability.FLUSHED
                && TopicConfigCatalog.CAUTIOUS.equals(
                        TopicConfigCatalog.value(topic, TopicConfigCatalog.UNCLEAN_RECOVERY));
    }

    private static boolean needsReports(TopicImage topic, PartitionImage p) {
        return needsRecovery(topic, p) || !RepairWaits.toCompare(p).isEmpty();
    }

    private void scan(MetadataImage image) {
        if (image.topics() == scannedTopics && image.brokers() == scannedBrokers) {
            return;
        }
        scannedTopics = image.topics();
        scannedBrokers = image.brokers();
        var before = new TreeMap<>(cases);
        cases.clear();
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                if (needsReports(topic, p)) {
                    var id = new ReplicaId(topic.id(), p.partition());
                    var known = before.get(id);
                    cases.put(
                            id,
                            known != null && known.partitionEpoch == p.partitionEpoch() ? known : new Case(p, known));
                }
            }
        }
    }

    /** Records the result of a query, and sends the node's next queued queries. */
    void answered(BrokerRef broker, ReplicaId replica, ReplicaAnswer answer, long nowNanos) {
        var one = cases.get(replica);
        if (one != null && answer instanceof ReplicaAnswer.Report r) {
            one.reports.put(broker.nodeId(), new NodeReport(broker.nodeId(), broker.brokerEpoch(), r.report()));
        }
        var queue = queues.get(broker);
        if (queue == null) {
            return;
        }
        queue.complete(replica);
        for (var next = queue.next(); next.isPresent(); next = queue.next()) {
            var waiting = cases.get(next.get());
            if (waiting != null && !waiting.hasReport(broker)) {
                ask(broker, next.get(), waiting, nowNanos);
            }
        }
    }

    /** Sends the queries that are due, and returns the elections that can be decided now. */
    List<PartitionToElect> decide(MetadataImage image, long nowNanos) {
        scan(image);
        queues.values().removeIf(queue -> queue.startOver(nowNanos - RETRY_NANOS));
        var elections = new ArrayList<PartitionToElect>();
        for (var id : cases.keySet()) {
            decide(image, id, nowNanos).ifPresent(elections::add);
            if (elections.size() == MAX_BATCH) {
                break;
            }
        }
        return elections;
    }

    /** Returns the election for one partition, if it can be decided now. */
    Optional<PartitionToElect> decide(MetadataImage image, ReplicaId id, long nowNanos) {
        var one = cases.get(id);
        var topic = image.topic(id.topicId());
        if (one == null || topic.isEmpty()) {
            return Optional.empty();
        }
        return topic.get()
                .partition(id.partition())
                .filter(p -> p.partitionEpoch() == one.partitionEpoch && needsReports(topic.get(), p))
                .flatMap(p ->
                        p.elr().isEmpty() ? decide(image, id, p, one, nowNanos) : compare(image, id, p, one, nowNanos))
                .map(choice -> new PartitionToElect(id.topicId(), id.partition(), Optional.of(choice)));
    }

    /** H9: chooses among the ELR members once all have reported, or when the wait for the others has timed out. */
    private Optional<UncleanChoice> compare(
            MetadataImage image, ReplicaId id, PartitionImage p, Case one, long nowNanos) {
        var ready = RepairWaits.toCompare(p).stream().filter(image::isEligible).toList();
        if (ready.isEmpty()) {
            one.readySinceNanos = null;
            return Optional.empty();
        }
        long sinceNanos = Objects.requireNonNullElse(one.readySinceNanos, nowNanos);
        one.readySinceNanos = sinceNanos;
        var reports = new ArrayList<NodeReport>();
        for (int node : ready) {
            var ref = new BrokerRef(node, image.broker(node).orElseThrow().epoch());
            if (one.hasReport(ref)) {
                reports.add(one.reports.get(node));
            } else {
                ask(ref, id, one, nowNanos);
            }
        }
        if (reports.size() < p.elr().size() && nowNanos - sinceNanos < REPORT_TIMEOUT_NANOS) {
            return Optional.empty();
        }
        var compared = NodeReport.comparable(p, reports);
        return best(compared)
                .map(best -> new UncleanChoice(
                        new BrokerRef(best.nodeId(), best.brokerEpoch()), p.partitionEpoch(), compared));
    }

    private static Optional<NodeReport> best(List<NodeReport> compared) {
        return compared.stream().reduce((a, b) -> b.report().hasMoreThan(a.report()) ? b : a);
    }

    private Optional<UncleanChoice> decide(
            MetadataImage image, ReplicaId id, PartitionImage p, Case one, long nowNanos) {
        var reports = new ArrayList<NodeReport>();
        boolean complete = true;
        boolean ofLast = false; // whether a member of the last known ELR has reported
        boolean absent = false; // whether any replica's state is unknown
        boolean awaitsAll = awaitsAll(image.topic(id.topicId()).orElseThrow());
        for (int node : p.replicas()) {
            boolean last = p.lastKnownElr().contains(node);
            var broker = image.broker(node).filter(b -> !b.fenced());
            // An unregistered node cannot return.
            complete &= !awaitsAll
                    || image.broker(node)
                            .map(b -> !b.fenced() && one.hasReport(new BrokerRef(node, b.epoch())))
                            .orElse(true);
            if (broker.isEmpty()) {
                if (last) {
                    return Optional.empty(); // Wait for every member of the last known ELR.
                }
                absent = true;
            } else if (broker.get().isDamaged(id)) {
                complete = false; // H9: it may have the most records, and reports them when its damage is cleared.
            } else {
                var ref = new BrokerRef(node, broker.get().epoch());
                if (one.hasReport(ref)) {
                    reports.add(one.reports.get(node));
                    ofLast |= last;
                } else {
                    boolean waits = ask(ref, id, one, nowNanos);
                    complete &= !last && !waits;
                    absent = true;
                }
            }
        }
        var compared = NodeReport.comparable(p, reports);
        var best = best(compared);
        // An empty log may be a replaced disk. Without a report from the last known ELR, every replica must report.
        if (!complete
                || best.isEmpty()
                || !image.isEligible(best.get().nodeId())
                || (absent && (best.get().report().isEmpty() || !ofLast))) {
            return Optional.empty();
        }
        return Optional.of(new UncleanChoice(
                new BrokerRef(best.get().nodeId(), best.get().brokerEpoch()), p.partitionEpoch(), compared));
    }

    /** Queries the replica if a query is due. Returns false once the wait for its report has timed out. */
    private boolean ask(BrokerRef ref, ReplicaId id, Case one, long nowNanos) {
        var asked = one.asked.get(ref);
        if (asked == null || nowNanos - asked.lastNanos() >= RETRY_NANOS) {
            if (!queues.computeIfAbsent(ref, b -> new ReplicaQueryQueue()).begin(id, nowNanos)) {
                return true; // The query is queued.
            }
            asked = new Asked(asked == null ? nowNanos : asked.firstNanos(), nowNanos);
            one.asked.put(ref, asked);
            port.askReplica(ref, id);
        }
        return nowNanos - asked.firstNanos() < REPORT_TIMEOUT_NANOS;
    }
}
