// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.metadata.progress.ProgressView;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.LinkFailure;
import io.varve.proto.internal.v1.ReplicaHole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's problems and warnings, by component. The node is ready, and its public listeners accept requests, while it has no problem. It is alive
 * unless it has a problem that only a restart can fix. <i>Thread-safe.</i>
 */
public final class NodeHealth {

    private static final Logger LOG = LoggerFactory.getLogger(NodeHealth.class);
    private static final String CONTACT = "contact";

    private final Map<String, Problem> problems = new ConcurrentSkipListMap<>();
    private final Map<String, Problem> fatal = new ConcurrentSkipListMap<>();
    private final Map<String, Warning> warnings = new ConcurrentSkipListMap<>();
    private volatile LongSupplier replicasBehind = () -> 0; // volatile: set at the start, read by HTTP threads
    private volatile BooleanSupplier isStalled = () -> false; // volatile: the same
    private volatile boolean hasCaughtUp; // volatile: shared by HTTP threads

    private volatile OptionalLong controllerLostNanos =
            OptionalLong.empty(); // volatile: set by the session, read by diagnostics
    private volatile OptionalLong leaderLostNanos =
            OptionalLong.empty(); // volatile: set by a timer, read by diagnostics
    private volatile Supplier<List<LinkFailure>> linkFailures =
            List::of; // volatile: set at the start, read by diagnostics

    private volatile Supplier<List<ReplicaHole>> holes = List::of; // volatile: the same
    private volatile ProgressView progress = ProgressView.HEALTHY; // volatile: set by the progress monitor

    /**
     * What keeps one component from being ready.
     *
     * @param reason a constant, for programs: STARTING, CUT_OFF, ...
     * @param message a sentence, for people
     */
    public record Problem(String component, String reason, String message) {}

    /** What the health check reports of a component that still serves. */
    public record Warning(String component, HealthReason reason, String message) {}

    /** Reports a problem that makes the node unready. It replaces the component's previous problem. */
    public void report(String component, String reason, String message) {
        problems.put(component, new Problem(component, reason, message));
    }

    /** Reports a warning, which does not affect readiness. It replaces the component's previous warning. */
    public void warn(String component, HealthReason reason, String message) {
        if (reason == HealthReason.QUORUM_UNAVAILABLE && !hasWarning(reason)) {
            leaderLostNanos = OptionalLong.of(System.nanoTime());
        }
        warnings.put(component, new Warning(component, reason, message));
    }

    /** Reports a warning, or clears the component if the message is empty. */
    public void warnOrClear(String component, HealthReason reason, String message) {
        if (message.isEmpty()) {
            clear(component);
        } else {
            warn(component, reason, message);
        }
    }

    /** Removes the component's problem and its warning. */
    public void clear(String component) {
        problems.remove(component);
        warnings.remove(component);
    }

    public List<Warning> warnings() {
        return List.copyOf(warnings.values());
    }

    public boolean hasWarning(HealthReason reason) {
        return warnings.values().stream().anyMatch(warning -> warning.reason() == reason);
    }

    /** @param silence how long the controller had not answered when the node noticed it */
    public void controllerLost(Duration silence) {
        controllerLostNanos = OptionalLong.of(System.nanoTime() - silence.toNanos());
    }

    public void controllerFound() {
        controllerLostNanos = OptionalLong.empty();
    }

    /** Returns how long no controller has accepted a heartbeat; empty while the node has its lease. */
    public Optional<Duration> controllerSilence() {
        return since(controllerLostNanos);
    }

    /** Returns how long this node's voter has been warning that it knows no leader; empty if it does not. */
    public Optional<Duration> leaderSilence() {
        return hasWarning(HealthReason.QUORUM_UNAVAILABLE) ? since(leaderLostNanos) : Optional.empty();
    }

    private static Optional<Duration> since(OptionalLong nanos) {
        return nanos.isEmpty()
                ? Optional.empty()
                : Optional.of(Duration.ofNanos(System.nanoTime() - nanos.getAsLong()));
    }

    /** A cut-off node is not ready (P69). It stays alive, because a restart repairs neither a network nor a disk. */
    public void progressChanged(ProgressView view) {
        boolean wasCutOff = progress.isCutOff();
        progress = view;
        if (view.isCutOff()) {
            String why = view.contact() == ProgressView.Contact.NO_PEER
                    ? "it reaches no other node"
                    : "the cluster has fenced it or marked it as stalled";
            String message = "this node sends its clients to other nodes, because " + why
                    + "; run `varve cluster health` to find the fault";
            report(CONTACT, "CUT_OFF", message);
            if (!wasCutOff) {
                LOG.warn("{}", message);
            }
        } else if (wasCutOff) {
            clear(CONTACT);
            LOG.info("this node is no longer cut off, and serves clients again");
        }
    }

    /** Returns the node's stalled parts, and whether it is cut off. */
    public ProgressView progress() {
        return progress;
    }

    public void watchLinks(Supplier<List<LinkFailure>> failures) {
        linkFailures = failures;
    }

    /** Returns the replication links that are down. */
    public List<LinkFailure> linkFailures() {
        return linkFailures.get();
    }

    public void watchHoles(Supplier<List<ReplicaHole>> open) {
        holes = open;
    }

    /** Returns the open holes of this node's replicas. They do not affect readiness (H6). */
    public List<ReplicaHole> holes() {
        return holes.get();
    }

    /** Reports a problem that only a restart can fix. It is never cleared. */
    public void reportFatal(String component, String reason, String message) {
        fatal.putIfAbsent(component, new Problem(component, reason, message));
    }

    public boolean isAlive() {
        return fatal.isEmpty();
    }

    public boolean isReady() {
        return isAlive() && problems.isEmpty();
    }

    /** @param count how many of this node's replicas have a leader and are not in the ISR */
    public void countReplicasBehind(LongSupplier count) {
        replicasBehind = count;
    }

    /** @param mark whether the metadata marks this node as stalled */
    public void watchStallMark(BooleanSupplier mark) {
        isStalled = mark;
    }

    /**
     * Returns {@link #problems()}, or else one problem until this node's replicas have been in sync once since its start, and while it is marked as stalled.
     * Falling behind later does not count: under overload, every node would leave its load balancer at the same time.
     */
    public List<Problem> problemsUntilCaughtUp() {
        List<Problem> others = problems();
        if (others.isEmpty()
                && isStalled.getAsBoolean()) { // P66: no drain recalls it, so another node must not stop yet.
            hasCaughtUp = false;
            return List.of(new Problem(
                    "replication",
                    "CATCHING_UP",
                    "this node stays out of the ISRs until its mark as stalled has ended"));
        }
        if (!others.isEmpty() || hasCaughtUp) {
            return others;
        }
        long behind = replicasBehind.getAsLong();
        if (behind > 0) {
            return List.of(
                    new Problem("replication", "CATCHING_UP", behind + " replicas of this node are not in sync yet"));
        }
        hasCaughtUp = true;
        return List.of();
    }

    /** Returns the problems that make the node unready, the fatal ones first. */
    public List<Problem> problems() {
        return Stream.concat(fatal.values().stream(), problems.values().stream())
                .toList();
    }
}
