// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.BeginShutdown;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.ReplicaId;
import io.varve.storage.Durability;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/** Commands for nodes that shut down, and for failed directories and damaged replicas. Each is idempotent. */
final class DepartureCommands {

    private DepartureCommands() {}

    /** Removes the node from the ISR and from leadership wherever another ISR member can lead (P42). Elsewhere, it leads until it stops. */
    static CommandResult beginShutdown(Draft draft, BeginShutdown c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node).orElseThrow();
        if (!broker.liveness().shuttingDown()) {
            draft.emit(new BrokerRecord(broker.shutDown()));
        }
        draft.eachReplica(node, (id, p) -> IsrTransitions.handOver(p, node, draft.image()::isEligible));
        return new Done();
    }

    /**
     * Removes the node from every ISR (P36). It can stay in the ELR of a {@code flushed} topic, whose acknowledged records were on disk before the
     * failure. It may have lost records of a {@code written} topic.
     */
    static CommandResult takeDirectoryOffline(Draft draft, TakeDirectoryOffline c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node).orElseThrow();
        if (!broker.liveness().directoryOffline()) {
            draft.emit(new BrokerRecord(broker.takeDirectoryOffline()));
            var leaving = Set.of(node);
            draft.eachReplica(node, (id, p) -> {
                var next = IsrTransitions.without(p, leaving, draft.image()::isEligible);
                if (p.durability() != Durability.WRITTEN) {
                    return next;
                }
                draft.distrust(id, node);
                return IsrTransitions.forget(next, node);
            });
        }
        return new Done();
    }

    /** Removes damaged replicas from the ISR and the ELR, where they would block the election of other replicas forever (P34). */
    static CommandResult reportDamage(Draft draft, ReportDamage c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node).orElseThrow();
        var found = new TreeSet<ReplicaId>();
        for (var id : c.replicas()) {
            boolean held = draft.image()
                    .topics()
                    .find(id)
                    .map(p -> p.replicas().contains(node))
                    .orElse(false);
            if (held && !broker.isDamaged(id)) {
                found.add(id);
            }
        }
        if (!found.isEmpty()) {
            draft.emit(new BrokerRecord(broker.damaged(found)));
        }
        IntPredicate others = n -> n != node && draft.image().isEligible(n);
        for (var id : found) {
            var p = draft.image().topics().find(id).orElseThrow();
            draft.distrust(id, node);
            draft.emit(id.topicId(), IsrTransitions.forget(IsrTransitions.without(p, Set.of(node), others), node));
        }
        return new Done();
    }

    /**
     * Clears the damage of replicas that were replaced with empty ones, so that they can rejoin the ISR after catching up (P34). The node keeps its
     * registration, so a new leader epoch must make the leader forget the old replica's progress (P4). A node does not replace a replica while its
     * partition has no leader, because the old files may still be needed.
     */
    static CommandResult reportFreshStart(Draft draft, ReportFreshStart c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node).orElseThrow();
        var fresh = new TreeSet<ReplicaId>();
        c.replicas().stream().filter(broker::isDamaged).forEach(fresh::add);
        if (fresh.isEmpty()) {
            return new Done();
        }
        draft.emit(new BrokerRecord(broker.withoutDamage(fresh)));
        for (var id : fresh) {
            draft.image().topics().find(id).filter(p -> p.hasLeader()).ifPresent(p -> {
                var next = new Leadership(p.leader(), p.leaderEpoch() + 1);
                draft.emit(id.topicId(), p.next(p.inSync(), next));
            });
        }
        return new Done();
    }
}
