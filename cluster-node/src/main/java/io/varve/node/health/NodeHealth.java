// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/**
 * Why the node is not ready, or not healthy, by component. Ready means that nothing is wrong: the public listeners take
 * requests. Alive means that a restart would not help. <i>Thread-safe.</i>
 */
public final class NodeHealth {

    private final Map<String, Problem> problems = new ConcurrentSkipListMap<>();
    private final Map<String, Problem> fatal = new ConcurrentSkipListMap<>();
    private final Map<String, Problem> warnings = new ConcurrentSkipListMap<>();
    private volatile LongSupplier replicasBehind = () -> 0; // volatile: set at the start, read by HTTP threads
    private volatile boolean hasCaughtUp; // volatile: shared by HTTP threads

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
