// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.CommandResult.Partitions;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.UncleanElectionRecord;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Explicitly requested elections. {@link IsrTransitions} has those that follow from fencing and registration. */
final class ElectionCommands {

    private ElectionCommands() {}

    static CommandResult elect(Draft draft, ElectLeaders c) {
        var results = new ArrayList<PartitionResult>();
        for (var one : c.partitions()) {
            var found = draft.image().partition(one.topicId(), one.partition());
            if (found.isEmpty()) {
                results.add(PartitionCommands.missing(draft, one.topicId(), one.partition()));
                continue;
            }
            var refusal = switch (c.type()) {
                case PREFERRED -> preferred(draft, one, found.get());
                case TRANSFER -> transfer(draft, one, found.get(), c.stays());
                case UNCLEAN ->
                    compared(draft, one, found.get())
                            ? Optional.<MetadataError>empty()
                            : unclean(draft, one, found.get());
            };
            var now = draft.image().partition(one.topicId(), one.partition());
            results.add(new PartitionResult(one.topicId(), one.partition(), now, refusal));
        }
        return new Partitions(results);
    }

    private static Optional<MetadataError> preferred(Draft draft, PartitionToElect one, PartitionImage p) {
        int first = p.replicas().get(0);
        if (p.leader() == first && p.leadership().chosen()) {
            draft.emit(one.topicId(), p.next(p.inSync(), new Leadership(first, p.leaderEpoch())));
            return Optional.empty();
        }
        return moveTo(draft, one, p, first, false);
    }

    private static Optional<MetadataError> transfer(
            Draft draft, PartitionToElect one, PartitionImage p, boolean stays) {
        if (one.target().isEmpty()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    draft,
                    one,
                    "the leadership transfer names no target node");
        }
        var target = one.target().get();
        var stale = CommandErrors.notCurrent(draft.image(), target);
        return stale.isPresent()
                ? refuse(stale.get().reason(), draft, one, stale.get().message())
                : moveTo(draft, one, p, target.nodeId(), stays);
    }

    private static Optional<MetadataError> moveTo(
            Draft draft, PartitionToElect one, PartitionImage p, int first, boolean stays) {
        if (p.leader() == first) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED,
                    draft,
                    one,
                    "node " + first + " is already the leader, in leader epoch " + p.leaderEpoch());
        }
        if (!p.isr().contains(first) || !draft.image().isEligible(first)) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    draft,
                    one,
                    "node " + first + " is not in sync; the ISR is " + p.isr());
        }
        if (!draft.image().isWorking(first)) { // P66
            return refuse(
                    ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    draft,
                    one,
                    "node " + first + " is stalled; choose another node, or wait until it has recovered");
        }
        draft.emit(one.topicId(), p.next(p.inSync(), new Leadership(first, p.leaderEpoch() + 1, stays)));
        return Optional.empty();
    }

    /**
     * H9: elects the candidate if it is an ELR member that waits for a comparison of the logs, and the reports are current. This is a clean
     * election, which shares the command with P31.
     */
    private static boolean compared(Draft draft, PartitionToElect one, PartitionImage p) {
        var candidate = one.unclean()
                .filter(choice -> !choice.reports().isEmpty() && choice.partitionEpoch() == p.partitionEpoch())
                .map(UncleanChoice::candidate)
                .filter(ref -> RepairWaits.toCompare(p).contains(ref.nodeId())
                        && draft.image().isEligible(ref.nodeId())
                        && CommandErrors.notCurrent(draft.image(), ref).isEmpty());
        candidate.ifPresent(ref -> draft.emit(one.topicId(), IsrTransitions.electCompared(p, ref.nodeId())));
        return candidate.isPresent();
    }

    /** Checks and elects the submitter's candidate, if no available replica is known to have every committed record (P31). */
    private static Optional<MetadataError> unclean(Draft draft, PartitionToElect one, PartitionImage p) {
        if (p.hasLeader()) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED, draft, one, "node " + p.leader() + " is the leader");
        }
        if ((!p.isr().isEmpty() || !p.elr().isEmpty()) && !overrides(draft, one, p)) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED,
                    draft,
                    one,
                    "the ISR " + p.isr() + " and the eligible leader replicas " + p.elr()
                            + " have every committed record: wait for one of them to come back");
        }
        if (one.unclean().isEmpty()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    draft,
                    one,
                    "the unclean leader election names no candidate");
        }
        var choice = one.unclean().get();
        if (choice.partitionEpoch() != p.partitionEpoch()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    draft,
                    one,
                    "partition epoch " + choice.partitionEpoch() + " is not the current one, which is "
                            + p.partitionEpoch());
        }
        int node = choice.candidate().nodeId();
        var broker = draft.image().broker(node);
        boolean canLead = p.replicas().contains(node)
                && broker.isPresent()
                && broker.get().eligible()
                && broker.get().epoch() == choice.candidate().brokerEpoch()
                && !broker.get().isDamaged(new ReplicaId(one.topicId(), one.partition()));
        if (!canLead) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    draft,
                    one,
                    "node " + node + " with node epoch " + choice.candidate().brokerEpoch()
                            + " cannot become the leader");
        }
        var reportsRefusal = reportsRefusal(draft, one, p, choice);
        if (reportsRefusal.isPresent()) {
            return reportsRefusal;
        }
        int epoch = p.leaderEpoch() + 1;
        draft.admit(one.topicId(), one.partition());
        draft.emit(
                one.topicId(),
                p.nextUnclean(new InSync(List.of(node), List.of(), List.of()), new Leadership(node, epoch)));
        draft.emit(new UncleanElectionRecord(one.topicId(), one.partition(), node, epoch, choice.reports()));
        var loss = LossEstimate.of(p, node, choice.reports().isEmpty() ? choice.observed() : choice.reports());
        DataLossCommands.note(
                draft, one.topicId(), new DataLoss(one.partition(), draft.nowMillis(), node, epoch, 1, loss));
        SchemaGuard.returnToFollow(draft, one.topicId());
        return Optional.empty();
    }

    /**
     * Returns whether an operator's choice overrides the ISR and the ELR, which requires all their members to be fenced, damaged or unregistered. The
     * partition epoch of the choice proves that it was based on the current members.
     */
    private static boolean overrides(Draft draft, PartitionToElect one, PartitionImage p) {
        var id = new ReplicaId(one.topicId(), one.partition());
        return one.unclean().filter(u -> u.reports().isEmpty()).isPresent()
                && Stream.concat(p.isr().stream(), p.elr().stream())
                        .allMatch(node -> draft.image()
                                .broker(node)
                                .map(b -> b.fenced() || b.isDamaged(id))
                                .orElse(true));
    }

    /** Returns an error unless the reports are complete and current, and the candidate has the most complete log among them. */
    private static Optional<MetadataError> reportsRefusal(
            Draft draft, PartitionToElect one, PartitionImage p, UncleanChoice choice) {
        if (choice.reports().isEmpty()) {
            return Optional.empty(); // An operator chose the candidate.
        }
        var id = new ReplicaId(one.topicId(), one.partition());
        var byNode = new TreeMap<Integer, NodeReport>();
        choice.reports().forEach(r -> byNode.put(r.nodeId(), r));
        for (int node : p.lastKnownElr()) {
            var broker = draft.image().broker(node);
            var report = byNode.get(node);
            boolean isCurrent = broker.isPresent()
                    && !broker.get().fenced()
                    && (broker.get().isDamaged(id)
                            || (report != null
                                    && report.brokerEpoch() == broker.get().epoch()));
            if (!isCurrent) {
                return refuse(
                        ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                        draft,
                        one,
                        "node " + node
                                + " was among the last to have every committed record, and it has not reported its current log");
            }
        }
        var chosen = byNode.get(choice.candidate().nodeId());
        if (chosen != null && chosen.report().isEmpty() && !allReported(draft, p, byNode)) {
            return refuse(
                    ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    draft,
                    one,
                    "node " + choice.candidate().nodeId() + " has no records, and not all of nodes " + p.replicas()
                            + " have reported their logs");
        }
        boolean best = chosen != null
                && choice.reports().stream().noneMatch(r -> r.report().hasMoreThan(chosen.report()));
        return best
                ? Optional.empty()
                : refuse(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        draft,
                        one,
                        "node " + choice.candidate().nodeId() + " does not have the most complete log: "
                                + choice.reports());
    }

    private static boolean allReported(Draft draft, PartitionImage p, Map<Integer, NodeReport> byNode) {
        return p.replicas().stream().allMatch(node -> {
            var report = byNode.get(node);
            var broker = draft.image().broker(node);
            return report != null
                    && broker.isPresent()
                    && !broker.get().fenced()
                    && report.brokerEpoch() == broker.get().epoch();
        });
    }

    private static Optional<MetadataError> refuse(
            ErrorReason reason, Draft draft, PartitionToElect one, String message) {
        var name = draft.image().topic(one.topicId()).map(t -> t.name()).orElse("?");
        return Optional.of(MetadataError.of(reason, "partition " + name + "-" + one.partition() + ": " + message));
    }
}
