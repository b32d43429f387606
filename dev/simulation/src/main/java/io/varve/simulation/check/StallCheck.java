// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.progress.ProgressView;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.StallKind;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** L17 and L18: what must hold from the start of a lasting fault. <i>Confined to the simulator's thread.</i> */
public final class StallCheck {
    public static final long DEADLINE_NANOS = 6_000_000_000L;

    /** From the deadline on, every partition's last acknowledgement is at most this old. */
    private static final long GAP_NANOS = 1_000_000_000L;

    private final StallKind kind;
    private final List<Integer> suspects;
    private final Consumer<String> violations;
    private final Map<LogId, Long> acknowledgedNanos = new HashMap<>();
    private final Set<Integer> excluded = new TreeSet<>();
    private final Set<String> events = new TreeSet<>();
    private final Scheduler clock;
    private final long startNanos;
    private MetadataImage last;
    private long resumedNanos;
    private boolean ended;

    /** @param suspects the nodes of which the cluster may exclude one */
    public StallCheck(
            StallKind kind, List<Integer> suspects, MetadataImage image, Scheduler clock, Consumer<String> violations) {
        this.kind = kind;
        this.suspects = suspects;
        this.violations = violations;
        this.clock = clock;
        this.startNanos = clock.now();
        this.last = image;
        events.add(kind.name());
    }

    /** Returns whether the cluster must work now although the fault lasts. */
    public boolean isDue() {
        return !ended && !kind.affectsAll() && elapsedNanos() >= DEADLINE_NANOS;
    }

    private long elapsedNanos() {
        return clock.now() - startNanos;
    }

    public void faultEnded() {
        if (isDue()) {
            events.add("writes resumed within " + (resumedNanos / GAP_NANOS + 1) + " s");
        }
        ended = true;
    }

    public void acknowledged(LogId id) {
        if (gapNanos(id) > GAP_NANOS) {
            resumedNanos = elapsedNanos();
        }
        acknowledgedNanos.put(id, clock.now());
    }

    private long gapNanos(LogId id) {
        return clock.now() - acknowledgedNanos.getOrDefault(id, startNanos);
    }

    public void expectWrites(LogId id, PartitionImage partition) {
        if (isDue() && gapNanos(id) > GAP_NANOS) {
            fail("no write was acknowledged for " + gapNanos(id) / 1_000_000 + " ms in " + partition);
        }
    }

    /** Checks a node's opinion of itself (P69). A node with one bad link or loop may be unable to tell. */
    public void observed(int node, ProgressView view) {
        if (view.isCutOff()) {
            events.add("nodes cut off");
            if (!suspects.contains(node)) {
                fail("healthy node " + node + " sends its clients away: " + view);
            }
        } else if (isDue() && suspects.equals(List.of(node)) && kind != StallKind.STUCK_LOOP) {
            fail("node " + node + " does not know that it is cut off: " + view);
        }
    }

    public void committed(MetadataImage image) {
        image.brokers().values().forEach(this::checkNode);
        if (image.controller().epoch() != last.controller().epoch()) {
            events.add("controllers replaced");
            if (isDue() || !suspects.contains(last.controller().nodeId())) {
                fail("the controller moved from node " + last.controller().nodeId() + " to node "
                        + image.controller().nodeId());
            }
        }
        for (TopicImage topic : image.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                last.partition(topic.id(), p.partition()).ifPresent(before -> checkLeader(image, before, p));
            }
        }
        last = image;
    }

    private void checkNode(BrokerImage node) {
        if (!node.fenced() && !node.isStalled()) {
            if (isDue() && excluded.contains(node.id())) {
                fail("node " + node.id() + " was taken back while its fault lasts");
            }
            return;
        }
        excluded.add(node.id());
        events.add(node.fenced() ? "nodes fenced" : "nodes marked");
        if (!suspects.contains(node.id()) || excluded.size() > 1 || (node.fenced() && !kind.mayStopHeartbeats())) {
            fail("node " + node.id() + " is " + (node.fenced() ? "fenced" : "marked")
                    + ", and the nodes excluded so far are " + excluded + ": "
                    + node.liveness().slowness());
        }
    }

    private void checkLeader(MetadataImage image, PartitionImage before, PartitionImage now) {
        if (now.replicas().size() == 1) {
            BrokerImage node = image.broker(now.replicas().get(0)).orElseThrow();
            if (!node.fenced() && !now.hasLeader()) {
                fail("a sole replica does not lead: " + now);
            } else if (node.isStalled() && now.hasLeader()) {
                events.add("sole replicas kept by a marked node");
            }
        } else if (!ended && now.leader() != before.leader() && (isDue() || !suspects.contains(before.leader()))) {
            fail("a leadership moved away from node " + before.leader() + ": " + now);
        }
    }

    /** Compares a counter of finished work at the deadline and at the end of the fault. */
    public void expectProgress(String what, long atDeadline, long atEnd) {
        if (atEnd <= atDeadline) {
            fail(what + " made no progress after the deadline");
        }
        events.add(what + " resumed");
    }

    public void fail(String text) {
        violations.accept("after " + elapsedNanos() / 1_000_000 + " ms, " + text);
    }

    /** Returns the events that the run has reached. */
    public Map<String, Long> counts() {
        return events.stream().collect(Collectors.toMap(event -> event, event -> 1L));
    }
}
