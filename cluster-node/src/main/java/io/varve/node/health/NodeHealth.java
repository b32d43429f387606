// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.metadata.progress.ProgressView;
import io.varve.proto.internal.v1.LinkFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Why the node is not ready, or not healthy, by component. Ready means that nothing is wrong: the public listeners take
 * requests. Alive means that a restart would not help. <i>Thread-safe.</i>
 */
public final class NodeHealth {

    private static final Logger LOG = LoggerFactory.getLogger(NodeHealth.class);
    private static final String CONTACT = "contact";
    private static final String NO_QUORUM = "QUORUM_UNAVAILABLE";

    private final Map<String, Problem> problems = new ConcurrentSkipListMap<>();
    private final Map<String, Problem> fatal = new ConcurrentSkipListMap<>();
    private final Map<String, Problem> warnings = new ConcurrentSkipListMap<>();
    private volatile LongSupplier replicasBehind = () -> 0; // volatile: set at the start, read by HTTP threads
    private volatile boolean hasCaughtUp; // volatile: shared by HTTP threads

    private volatile OptionalLong controllerLostNanos =
            OptionalLong.empty(); // volatile: set by the session, read by diagnostics
    private volatile OptionalLong leaderLostNanos =
            OptionalLong.empty(); // volatile: set by a timer, read by diagnostics
    private volatile Supplier<List<LinkFailure>> linkFailures =
            List::of; // volatile: set at the start, read by diagnostics

    private volatile ProgressView progress = ProgressView.HEALTHY; // volatile: set by the progress monitor

    /**
     * One thing that is wrong.
     *
     * @param reason a constant, for programs: STARTING, DISK_FULL, ...
     * @param message a sentence, for people
     */
    public record Problem(String component, String reason, String message) {}

    /** Replaces what was known about the component. */
    public void report(String component, String reason, String message) {
        problems.put(component, new Problem(component, reason, message));
    }

    /** Something is wrong that does not keep the node from its work. Replaces what was known about the component. */
    public void warn(String component, String reason, String message) {
        if (reason.equals(NO_QUORUM) && !hasWarning(NO_QUORUM)) {
            leaderLostNanos = OptionalLong.of(System.nanoTime());
        }
        warnings.put(component, new Problem(component, reason, message));
    }

    /** The component is well. */
    public void clear(String component) {
        problems.remove(component);
        warnings.remove(component);
    }

    /** What is wrong and does not keep the node from its work. */
    public List<Problem> warnings() {
        return List.copyOf(warnings.values());
    }

    private boolean hasWarning(String reason) {
        return warnings.values().stream().anyMatch(warning -> warning.reason().equals(reason));
    }

    /** @param silence how long the controller had not answered when the node noticed it */
    public void controllerLost(Duration silence) {
        controllerLostNanos = OptionalLong.of(System.nanoTime() - silence.toNanos());
    }

    public void controllerFound() {
        controllerLostNanos = OptionalLong.empty();
    }

    /** How long no controller has accepted a heartbeat; empty while the node has its lease. */
    public Optional<Duration> controllerSilence() {
        return since(controllerLostNanos);
    }

    /** How long this node's voter has been warning that it knows no leader; empty if it does not. */
    public Optional<Duration> leaderSilence() {
        return hasWarning(NO_QUORUM) ? since(leaderLostNanos) : Optional.empty();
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

    /** The replication links that are down. */
    public List<LinkFailure> linkFailures() {
        return linkFailures.get();
    }

    /** Only a restart can help. Never cleared. */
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

    /**
     * Returns {@link #problems()}, or else one problem until this node's replicas have been in sync once since its start.
     * Falling behind later does not count: under overload, every node would leave its load balancer at the same time.
     */
    public List<Problem> problemsUntilCaughtUp() {
        List<Problem> others = problems();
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

    /** Everything that keeps the node from its work, what is fatal first. */
    public List<Problem> problems() {
        return java.util.stream.Stream.concat(fatal.values().stream(), problems.values().stream())
                .toList();
    }
}
