// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.Reports.Current;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the current reports with each other (P65). A wait is a stall only if most nodes are <i>witnesses</i>: their own disks and threads have
 * recently been much faster than that. <i>Immutable.</i>
 */
final class StallComparison {
    private static final int WITNESS_FACTOR = 4;

    private final ProgressSettings settings;
    private final Observation own;
    private final Map<Integer, Current> reports;
    private final List<Current> eligible;
    private final long majority;

    /** The links between eligible nodes that have waited for at least half of a stall. */
    private final List<Link> links = new ArrayList<>();

    private record Link(Current from, Current to, long nanos) {
        boolean touches(int node) {
            return from.nodeId() == node || to.nodeId() == node;
        }

        int otherEnd(int node) {
            return from.nodeId() == node ? to.nodeId() : from.nodeId();
        }
    }

    StallComparison(ProgressSettings settings, Observation own, Map<Integer, Current> reports, List<Current> expired) {
        this.settings = settings;
        this.own = own;
        this.reports = reports;
        this.eligible =
                reports.values().stream().filter(one -> one.eligibleNanos() > 0).toList();
        this.majority = own.image().brokers().values().stream()
                                .filter(BrokerImage::eligible)
                                .count()
                        / 2
                + 1;
        for (Current from : eligible) {
            from.report().linkWaitNanos().keySet().forEach(node -> addLink(from, reports.get(node)));
        }
        // A broken link to the controller also stops the node's reports, while its heartbeats may still arrive.
        for (Current to : expired) {
            List<Current> waiting = eligible.stream()
                    .filter(from -> from.report().linkWaitNanos(to.nodeId()) > 0)
                    .toList();
            if (waiting.size() == 1 && waiting.get(0).nodeId() == own.leader()) {
                addLink(waiting.get(0), to);
            }
        }
    }

    private void addLink(Current from, @Nullable Current to) {
        if (to != null && to.eligibleNanos() > 0) {
            long nanos = from.report().linkWaitNanos(to.nodeId());
            if (nanos >= settings.stallNanos() / 2) {
                links.add(new Link(from, to, nanos));
            }
        }
    }

    /** Returns an unmarked node with a stall of this cause, which must not be {@code LINK}. */
    Optional<Stall> stalledPart(Cause cause) {
        for (Current node : eligible) {
            for (Wait wait : node.report().waits()) {
                long nanos = cause == Cause.METADATA
                        ? afterReconnecting(wait.nanos(), node.eligibleNanos())
                        : Math.min(wait.nanos(), node.reportingNanos());
                if (wait.cause() == cause
                        && !isMarked(node.nodeId())
                        && (cause != Cause.METADATA || isCalm(node, nanos))
                        && isWitnessed(
                                node.nodeId(),
                                nanos,
                                other -> WITNESS_FACTOR * other.report().waitNanos(cause) <= nanos)) {
                    return Optional.of(
                            new Stall(node.report().broker(), Slowness.ofStall(cause, wait.part(), nanos), false));
                }
            }
        }
        return Optional.empty();
    }

    /** Returns the node without which all links would work. Of the ends of a single link, it prefers the receiver, and spares the controller. */
    Optional<Stall> stalledLink() {
        List<Link> waiting = unexplainedLinks().toList();
        long nanos = waiting.stream().mapToLong(this::unexplainedNanos).max().orElse(0);
        return commonEnds(waiting)
                .filter(end -> isWitnessed(
                        end.nodeId(), nanos, other -> !isMarked(other.nodeId()) || reachesAllBut(other, end)))
                .max(Comparator.<Current>comparingLong(end -> waiting.stream()
                                .filter(link -> link.to().equals(end))
                                .count())
                        .thenComparing(end -> end.nodeId() != own.leader())
                        .thenComparing(Current::nodeId))
                .map(end -> new Stall(
                        end.report().broker(),
                        Slowness.ofStall(Cause.LINK, linkNames(end.nodeId(), waiting), nanos),
                        false));
    }

    /** Returns whether links are stalled that have no node in common. */
    boolean isNetworkFaulty() {
        List<Link> stalled = unexplainedLinks()
                .filter(link -> link.nanos() >= settings.stallNanos())
                .toList();
        return !stalled.isEmpty() && commonEnds(stalled).findAny().isEmpty();
    }

    private Stream<Link> unexplainedLinks() {
        return links.stream()
                .filter(link ->
                        !isMarked(link.from().nodeId()) && !isMarked(link.to().nodeId()));
    }

    /**
     * A busy disk or thread at either end explains a link's wait. If the delays of both ends add up to a stall, they explain any wait, because
     * the link's heartbeats and handshakes may then time out repeatedly.
     */
    private long unexplainedNanos(Link link) {
        long roundTripNanos =
                link.from().report().recentDelayNanos() + link.to().report().recentDelayNanos();
        if (roundTripNanos >= settings.stallNanos()) {
            return 0;
        }
        long nanos = afterReconnecting(
                link.nanos(), Math.min(link.from().eligibleNanos(), link.to().eligibleNanos()));
        return isCalm(link.from(), nanos) && isCalm(link.to(), nanos) ? nanos : 0;
    }

    private static Stream<Current> commonEnds(List<Link> some) {
        return some.stream()
                .limit(1)
                .flatMap(link -> Stream.of(link.from(), link.to()))
                .filter(end -> some.stream().allMatch(link -> link.touches(end.nodeId())));
    }

    private boolean reachesAllBut(Current node, Current exception) {
        return links.stream().noneMatch(link -> link.touches(node.nodeId()) && !link.touches(exception.nodeId()));
    }

    private static String linkNames(int node, List<Link> some) {
        List<String> peers = some.stream()
                .map(link -> link.otherEnd(node))
                .distinct()
                .sorted()
                .map(String::valueOf)
                .toList();
        return (peers.size() == 1 ? "replication link with node " : "replication links with nodes ")
                + String.join(", ", peers);
    }

    /**
     * Returns the quorum's leader if it applies no command, or if most voters or most nodes wait for it. Fenced nodes count as witnesses here,
     * because that leader may have fenced them.
     *
     * @param leadingNanos for how long it has been the leader
     * @param limitNanos the shortest wait that counts
     */
    Optional<Stall> stalledController(long leadingNanos, long limitNanos) {
        Current leader = reports.get(own.leader());
        long commitNanos = leader == null ? 0 : leader.report().quorum().commitWaitNanos();
        List<Integer> waiting = new ArrayList<>();
        for (Current node : reports.values()) {
            ProgressReport report = node.report();
            long waitNanos = Math.max(
                    commitNanos, Math.max(report.quorum().heartbeatWaitNanos(), report.waitNanos(Cause.METADATA)));
            long nanos = Math.min(leadingNanos, afterReconnecting(waitNanos, node.reportingNanos()));
            if (node.nodeId() != own.leader()
                    && nanos >= limitNanos
                    && isCalm(node, nanos)
                    && (leader == null || isCalm(leader, nanos))) {
                waiting.add(node.nodeId());
            }
        }
        if (2 * waiting.stream().filter(own.voters()::contains).count()
                        <= own.voters().size()
                && (commitNanos >= limitNanos
                        || 2 * waiting.size() <= own.image().brokers().size())) {
            return Optional.empty();
        }
        String part = commitNanos >= limitNanos ? "controller's commits" : "controller's responses to other nodes";
        return own.image()
                .broker(own.leader())
                .map(broker -> new Stall(
                        new BrokerRef(broker.id(), broker.epoch()),
                        Slowness.ofStall(Cause.METADATA, part, limitNanos),
                        true));
    }

    /** Returns whether most nodes have had no response from the node for about a session timeout. */
    boolean isUnreachable(int node) {
        long nanos = settings.sessionNanos() - 3 * settings.tickNanos();
        return isWitnessed(
                node,
                nanos,
                other -> afterReconnecting(other.report().linkWaitNanos(node), other.eligibleNanos()) >= nanos);
    }

    /** Returns the marked nodes whose parts, and whose links with unmarked nodes, all make progress. */
    List<Integer> recovered() {
        return eligible.stream()
                .filter(node -> isMarked(node.nodeId()) && node.report().longestWaitNanos() < settings.stallNanos())
                .map(Current::nodeId)
                .filter(node -> links.stream()
                        .noneMatch(link -> link.touches(node)
                                && link.nanos() >= settings.stallNanos()
                                && !isMarked(link.otherEnd(node))))
                .toList();
    }

    private boolean isWitnessed(int node, long nanos, Predicate<Current> qualifies) {
        return nanos >= settings.stallNanos()
                && eligible.stream()
                                .filter(other -> other.nodeId() != node && isCalm(other, nanos))
                                .filter(qualifies)
                                .count()
                        >= majority;
    }

    private static boolean isCalm(Current node, long waitNanos) {
        return WITNESS_FACTOR * node.report().recentDelayNanos() <= waitNanos;
    }

    /** A node that has just returned gets a session timeout to restore its connections. */
    private long afterReconnecting(long waitNanos, long presentNanos) {
        return Math.min(waitNanos, presentNanos - settings.sessionNanos());
    }

    boolean isFenced(int node) {
        return own.image().broker(node).filter(BrokerImage::fenced).isPresent();
    }

    private boolean isMarked(int node) {
        return own.image().broker(node).filter(BrokerImage::isStalled).isPresent();
    }
}
