// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.HealingGuard;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the replicas of a dead node, and rebalances after the set of nodes has changed (P59 to P63). <i>Confined to the controller's loop.</i>
 *
 * <p>Pins, the reassignments in flight and {@link BalancedNodes} are in the metadata. Timers and the current plan are not: a new controller waits
 * again, and plans what is left.
 */
public final class HealingPolicy {

    private static final long SCAN_NANOS = 500_000_000L;
    private static final long RETRY_NANOS = 2_000_000_000L;
    private static final long MILLI = 1_000_000L;
    private static final String REBALANCE_WAITS = "healing waits with the rebalance, because ";

    /** What the policy needs. Results arrive later on the controller's loop, never during a call. */
    public interface Port {

        /** Runs the planner outside the controller's loop. The result is empty if that failed. */
        void plan(PlanTask task, Consumer<Optional<Plan>> result);

        /** Submits a command that is valid only in the term in which it was decided. */
        void submit(MetadataCommand command, Completion completion);
    }

    private final Port port;
    private final long term;
    private final long steadyNanos;
    private final Set<Integer> nearlyFull = new HashSet<>();
    private final Map<Integer, Long> downSinceNanos = new HashMap<>();
    private List<BrokerRef> up = List.of();
    private long upSinceNanos;
    private long nowNanos;
    private long nextScanNanos;
    private long nextReplacementNanos;
    private boolean isPlanning;
    private boolean isSubmitting;
    private @Nullable HealingSurvey survey;
    private @Nullable HealingRound round;
    private String unplaceable = "";
    private String refusal = "";
    private String status = "";

    /**
     * @param term in which this controller is active; each term has its own instance
     * @param steady how long no node must have started or stopped before healing acts, so that it stays out of a rolling restart
     */
    public HealingPolicy(Port port, long term, Duration steady, long nowNanos) {
        this.port = port;
        this.term = term;
        this.steadyNanos = steady.toNanos();
        this.nextScanNanos = nowNanos;
        this.nextReplacementNanos = nowNanos;
    }

    public long term() {
        return term;
    }

    /** Returns what healing does or waits for, or an empty text if it is off or has nothing to do. */
    public String status() {
        return refusal.isEmpty() || status.isEmpty() ? status : status + "; its last request failed: " + refusal;
    }

    /** Takes a heartbeat that the controller has accepted. */
    public void onHeartbeat(BrokerHeartbeat heartbeat) {
        int node = heartbeat.broker().nodeId();
        if (heartbeat.diskNearlyFull()) {
            nearlyFull.add(node);
        } else {
            nearlyFull.remove(node);
        }
        if (!heartbeat.directoryFailed()) {
            downSinceNanos.remove(node); // P62: it is fenced at most, but not dead.
        }
    }

    public void tick(MetadataImage image, long atNanos) {
        nowNanos = atNanos;
        HealingConfig config = HealingConfig.of(image);
        if (!config.isEnabled()) {
            downSinceNanos.clear();
            up = List.of();
            status = idle();
            return;
        }
        List<Integer> down = watchNodes(image);
        if (!isSubmitting && nowNanos - nextScanNanos >= 0) {
            nextScanNanos = nowNanos + SCAN_NANOS;
            status = decide(image, config, down);
        }
    }

    private List<Integer> watchNodes(MetadataImage image) {
        List<BrokerRef> upNow = image.brokers().values().stream()
                .filter(BrokerImage::eligible)
                .map(node -> new BrokerRef(node.id(), node.epoch()))
                .toList();
        if (!upNow.equals(up)) {
            up = upNow;
            upSinceNanos = nowNanos;
            nextReplacementNanos = nowNanos;
        }
        List<Integer> down = HealingGuard.down(image);
        downSinceNanos.keySet().retainAll(down);
        down.forEach(node -> downSinceNanos.putIfAbsent(node, nowNanos));
        nearlyFull.retainAll(image.brokers().keySet());
        return down;
    }

    private String idle() {
        survey = null;
        round = null;
        refusal = "";
        return "";
    }

    private String decide(MetadataImage image, HealingConfig config, List<Integer> downNodes) {
        if (downNodes.isEmpty() && BalancedNodes.isCurrent(image)) {
            return idle();
        }
        Optional<String> obstacle = HealingGuard.obstacle(image); // P60
        if (obstacle.isPresent()) {
            return "healing is paused, because " + obstacle.get();
        }
        int down = downNodes.isEmpty() ? HealingSurvey.NO_NODE : downNodes.get(0);
        HealingSurvey found = survey != null && survey.describes(image, down) ? survey : new HealingSurvey(image, down);
        survey = found;
        boolean isDead = isDead(down, config);
        if (found.dependsOnDownNode() && !isDead) {
            return config.replaceAfterMillis().isPresent()
                    ? "healing replaces the replicas of node " + down + " when it has been down for "
                            + config.replaceAfterMillis().getAsLong() + " ms"
                    : "healing waits for node " + down + ", which is down, because " + HealingConfig.REPLACE_AFTER
                            + " is not set";
        }
        boolean wantsBalance = config.rebalance() && !BalancedNodes.isCurrent(image);
        if (found.replaceable == 0 && found.inFlight() == 0 && !wantsBalance) {
            round = null;
            refusal = "";
            return isDead ? leftOn(found) : "";
        }
        if (nowNanos - upSinceNanos < steadyNanos) {
            return "healing waits until no node has started or stopped for " + steadyNanos / MILLI + " ms";
        }
        List<PartitionToMove> moves = found.corrections(isDead, config.bytesPerSecond());
        String doing = found.replaceable > 0
                ? replace(image, config, found, moves)
                : wantsBalance ? rebalance(image, config, found, moves) : inFlight(found);
        if (!moves.isEmpty() && !isSubmitting) {
            // P63: a node that returns after it has lost replicas is like a new one, so the record goes first.
            submit(BalancedNodes.isRecorded(image) ? BalancedNodes.forget() : new AlterReassignments(moves));
        }
        return doing;
    }

    /** Returns whether the node has been down for long enough to be replaced (P62). */
    private boolean isDead(int node, HealingConfig config) {
        Long since = downSinceNanos.get(node);
        return since != null
                && config.replaceAfterMillis().isPresent()
                && (nowNanos - since) / MILLI >= config.replaceAfterMillis().getAsLong();
    }

    private static String leftOn(HealingSurvey found) {
        int node = found.down;
        if (found.pinned > 0) {
            return "healing leaves " + partitions(found.pinned) + " on the dead node " + node
                    + ", because an operator placed them: `varve reassign status --pinned` lists them";
        }
        return found.offline > 0
                ? "healing cannot copy " + partitions(found.offline) + " of the dead node " + node
                        + ", because they have no leader"
                : "healing has nothing left to move off the dead node " + node
                        + ", but pauses if another node fails before `varve broker remove " + node + "`";
    }

    private static String partitions(int count) {
        return count + (count == 1 ? " partition" : " partitions");
    }

    private static String inFlight(HealingSurvey found) {
        return "healing is reassigning " + partitions(found.inFlight());
    }

    private String replace(
            MetadataImage image, HealingConfig config, HealingSurvey found, List<PartitionToMove> moves) {
        HealingRound current = round != null && round.serves(true, image) ? round : null;
        if (current == null && nowNanos - nextReplacementNanos >= 0) {
            unplaceable = "";
            plan(HealingRound.replacing(image, found.down, nearlyFull));
        } else if (current != null && current.isPlanned()) {
            moves.addAll(current.next(image, room(image, found), nearlyFull, config.bytesPerSecond()));
            if (current.remaining() == 0) {
                unplaceable = current.problem();
                round = null;
                nextReplacementNanos =
                        nowNanos + steadyNanos; // A plan asks every leader, and the next may be empty too.
            }
        }
        return unplaceable.isEmpty()
                ? "healing is replacing the replicas of the dead node " + found.down + ", with "
                        + partitions(found.replaceable + found.inFlight()) + " to go"
                : "healing waits for another node with free disk space to replace the dead node " + found.down + ": "
                        + unplaceable;
    }

    private String rebalance(
            MetadataImage image, HealingConfig config, HealingSurvey found, List<PartitionToMove> moves) {
        for (BrokerImage node : image.brokers().values()) {
            if (node.eligible() && (node.duty() != Duty.ALL || node.isSlow())) {
                return REBALANCE_WAITS + "node " + node.id() + (node.isSlow() ? " is slow" : " is drained or leaving");
            }
        }
        if (found.operatorMoves > 0) {
            return REBALANCE_WAITS + "an operator is reassigning " + partitions(found.operatorMoves);
        }
        HealingRound current = round != null && round.serves(false, image) ? round : null;
        if (current == null || !current.isPlanned()) {
            if (found.inFlight() > 0) {
                return inFlight(found);
            }
            if (found.otherOffline > 0) {
                return REBALANCE_WAITS + "there is no leader for " + partitions(found.otherOffline);
            }
            if (current == null) {
                plan(HealingRound.rebalancing(image, found.down));
            }
            return "healing is planning a rebalance";
        }
        List<PartitionToMove> next = current.next(image, room(image, found), nearlyFull, config.bytesPerSecond());
        moves.addAll(next);
        int left = current.remaining() + found.inFlight();
        if (left == 0 && current.isOutdated()) {
            round = null;
        } else if (left == 0) {
            submit(BalancedNodes.record(image)); // P63
        } else if (next.isEmpty() && found.inFlight() == 0) {
            return REBALANCE_WAITS + "it has " + partitions(left)
                    + " left with a replica that is out of sync, or whose new node's disk is nearly full";
        }
        return "healing is rebalancing the nodes, with " + partitions(left) + " to go";
    }

    private static int room(MetadataImage image, HealingSurvey found) {
        return HealingGuard.maxInFlight(image) - found.inFlight(); // P61
    }

    private void plan(HealingRound next) {
        if (isPlanning) {
            return;
        }
        isPlanning = true;
        round = next;
        port.plan(next.task(), plan -> {
            isPlanning = false;
            if (plan.isPresent()) {
                next.planned(plan.get());
            } else {
                round = null;
                ended("the planner failed, as the log shows");
            }
        });
    }

    private void submit(CommandBody body) {
        isSubmitting = true;
        port.submit(MetadataCommand.decidedBy(term, body), new Completion() {
            @Override
            public void applied(ApplyReply reply) {
                isSubmitting = false;
                Optional<MetadataError> error = reply.result() instanceof CommandResult.Partitions results
                        ? results.partitions().stream()
                                .flatMap(one -> one.error().stream())
                                .findFirst()
                        : reply.result().rejection();
                ended(error.map(MetadataError::message).orElse(""));
            }

            @Override
            public void failed(MetadataRejection rejection) {
                isSubmitting = false;
                ended(rejection.error().message());
            }
        });
    }

    private void ended(String failure) {
        refusal = failure;
        if (!failure.isEmpty()) {
            nextScanNanos = nowNanos + RETRY_NANOS;
        }
    }
}
