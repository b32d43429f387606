// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.MetadataError;
import io.varve.replication.Partition;
import io.varve.replication.PeerPort.Proposal;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.InSyncAnswer.Verdict;
import io.varve.replication.protocol.InSyncProposal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends ISR proposals to the controller (P20), with one command in flight at a time. Meanwhile, the latest proposal of each partition waits for the
 * next command, so a slow controller gets fewer and larger commands. The replicas decide when to repeat a proposal. <i>Thread-safe.</i>
 */
public final class InSyncRequests {

    private static final Logger LOG = LoggerFactory.getLogger(InSyncRequests.class);

    /** A command's size is limited, and it delays other commands while it is applied. */
    private static final int PARTITIONS_PER_COMMAND = 1_000;

    /** Replicas repeat a proposal once a second. After this many repetitions the next command is sent, because a response may never come. */
    private static final int MAX_REPETITIONS = 2;

    private final int nodeId;
    private final Function<AlterPartition, CompletableFuture<List<PartitionResult>>> controller;
    private final Map<Partition, Proposal> waiting = new LinkedHashMap<>(); // guarded by this
    private final Map<Partition, Integer> repeated = new HashMap<>(); // since the last command; guarded by this
    private @Nullable List<Proposal> inFlight; // guarded by this

    /** @param controller gives one result for each partition, in the same order; must not block: partition loops call it */
    public InSyncRequests(int nodeId, Function<AlterPartition, CompletableFuture<List<PartitionResult>>> controller) {
        this.nodeId = nodeId;
        this.controller = controller;
    }

    void propose(List<Proposal> proposals) {
        synchronized (this) {
            for (Proposal each : proposals) {
                if (each.equals(waiting.put(each.partition(), each))
                        && repeated.merge(each.partition(), 1, Integer::sum) >= MAX_REPETITIONS) {
                    inFlight = null;
                }
            }
        }
        sendNext();
    }

    private void sendNext() {
        List<Proposal> proposals = takeNext();
        if (proposals.isEmpty()) {
            return;
        }
        // A thrown exception fails the future, so that it does not block the next command.
        var unused = CompletableFuture.completedFuture(proposals)
                .thenCompose(this::send)
                .whenComplete((results, failure) -> {
                    try {
                        answered(proposals, results, failure);
                    } finally {
                        synchronized (this) {
                            inFlight = proposals.equals(inFlight) ? null : inFlight;
                        }
                        sendNext();
                    }
                });
    }

    private CompletableFuture<List<PartitionResult>> send(List<Proposal> proposals) {
        return controller.apply(new AlterPartition(
                new BrokerRef(nodeId, proposals.get(0).proposal().leaderBrokerEpoch()),
                proposals.stream().map(each -> toAlter(each.proposal())).toList()));
    }

    /** Removes and returns the oldest proposals that share a node epoch. Returns none while a command is in flight. */
    private synchronized List<Proposal> takeNext() {
        if (inFlight != null || waiting.isEmpty()) {
            return List.of();
        }
        long brokerEpoch = waiting.values().iterator().next().proposal().leaderBrokerEpoch();
        List<Proposal> next = waiting.values().stream()
                .filter(each -> each.proposal().leaderBrokerEpoch() == brokerEpoch)
                .limit(PARTITIONS_PER_COMMAND)
                .toList();
        next.forEach(each -> waiting.remove(each.partition()));
        inFlight = next;
        repeated.clear();
        return next;
    }

    private void answered(List<Proposal> proposals, List<PartitionResult> results, @Nullable Throwable failure) {
        if (failure != null) {
            LOG.info("the controller did not answer {} proposed ISR changes: {}", proposals.size(), failure.toString());
        }
        for (int i = 0; i < proposals.size(); i++) {
            Proposal proposal = proposals.get(i);
            Optional<MetadataError> error = failure == null ? results.get(i).error() : rejection(failure);
            Verdict verdict = failure != null && error.isEmpty() ? Verdict.UNKNOWN : verdict(error.orElse(null));
            if (verdict != Verdict.UNKNOWN) {
                synchronized (this) {
                    waiting.remove(proposal.partition(), proposal); // The replica may have repeated it meanwhile.
                }
            }
            answer(proposal, verdict);
        }
    }

    private static PartitionToAlter toAlter(InSyncProposal proposal) {
        return new PartitionToAlter(
                proposal.partition().topicId(),
                proposal.partition().partition(),
                proposal.leaderEpoch(),
                proposal.partitionEpoch(),
                proposal.newIsr().stream()
                        .map(member -> new BrokerRef(member.nodeId(), member.brokerEpoch()))
                        .toList());
    }

    private static void answer(Proposal to, Verdict verdict) {
        to.partition()
                .onProposalAnswered(new InSyncAnswer(
                        to.proposal().leaderEpoch(), to.proposal().partitionEpoch(), verdict));
    }

    private static Optional<MetadataError> rejection(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof MetadataRejection rejected ? Optional.of(rejected.error()) : Optional.empty();
    }

    /** Converts the controller's result for one partition; null means success. */
    public static Verdict verdict(@Nullable MetadataError error) {
        if (error == null) {
            return Verdict.ACCEPTED;
        }
        return switch (error.reason()) {
            case ERROR_REASON_INELIGIBLE_REPLICA -> Verdict.INELIGIBLE;
            case ERROR_REASON_INVALID_REQUEST -> Verdict.INVALID;
            case ERROR_REASON_FENCED_LEADER_EPOCH,
                    ERROR_REASON_INVALID_UPDATE_VERSION,
                    ERROR_REASON_STALE_BROKER_EPOCH,
                    ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION -> Verdict.OUTDATED;
            default -> Verdict.UNKNOWN;
        };
    }
}
