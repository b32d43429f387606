// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Orders moves to limit peak disk use. The fullest nodes shed replicas first, and no node exceeds the larger of its initial and final size unless
 * no other move can go first. A new replica is counted before the old one is removed. <i>Confined to one thread.</i>
 */
final class MoveOrder {

    /**
     * The move of one partition.
     *
     * @param index its position in the unordered list
     * @param bytes the size of one replica; at least 1, so that empty replicas count too
     * @param gets numbers of the nodes that gain a replica
     * @param loses numbers of the nodes that lose one
     */
    record Step(int index, long bytes, int[] gets, int[] loses) {}

    private final long[] now;
    private final long[] most;
    private final List<PriorityQueue<Step>> waiting = new ArrayList<>();
    private final Deque<Integer> relieved = new ArrayDeque<>();
    private final boolean[] done;
    private final List<Integer> order = new ArrayList<>();

    private MoveOrder(int steps, long[] before, long[] after) {
        this.now = before.clone();
        this.most = new long[before.length];
        this.done = new boolean[steps];
        for (int node = 0; node < before.length; node++) {
            most[node] = Math.max(before[node], after[node]);
            waiting.add(
                    new PriorityQueue<>(Comparator.comparingLong(Step::bytes).thenComparingInt(Step::index)));
        }
    }

    /** Returns the indexes of the steps in execution order. */
    static List<Integer> of(List<Step> steps, long[] before, long[] after) {
        var one = new MoveOrder(steps.size(), before, after);
        fullestFirst(steps, before).forEach(one::attempt);
        // The remaining steps wait for each other in cycles. Forcing the smallest first causes the least overshoot.
        steps.stream()
                .sorted(Comparator.comparingLong(Step::bytes).thenComparingInt(Step::index))
                .filter(step -> !one.done[step.index()])
                .forEach(one::insist);
        return one.order;
    }

    /** Sorts the steps by how full the source node is when the step's turn comes, fullest first. */
    private static List<Step> fullestFirst(List<Step> steps, long[] before) {
        var left = before.clone();
        var fullness = new long[steps.size()];
        for (var step : steps) {
            for (int node : step.loses()) {
                fullness[step.index()] = Math.max(fullness[step.index()], left[node]);
                left[node] -= step.bytes();
            }
        }
        return steps.stream()
                .sorted(Comparator.comparingLong((Step step) -> -fullness[step.index()]))
                .toList();
    }

    private void attempt(Step step) {
        enter(step);
        wake();
    }

    /** Schedules the step, or queues it on the first target node that has no room for it. */
    private void enter(Step step) {
        for (int node : step.gets()) {
            if (now[node] + step.bytes() > most[node]) {
                waiting.get(node).add(step);
                return;
            }
        }
        finish(step);
    }

    private void insist(Step step) {
        if (!done[step.index()]) {
            finish(step);
            wake();
        }
    }

    private void finish(Step step) {
        done[step.index()] = true;
        order.add(step.index());
        for (int node : step.gets()) {
            now[node] += step.bytes();
        }
        for (int node : step.loses()) {
            now[node] -= step.bytes();
            relieved.add(node);
        }
    }

    private void wake() {
        while (!relieved.isEmpty()) {
            int node = relieved.remove();
            var line = waiting.get(node);
            while (!line.isEmpty() && (done[line.element().index()] || hasRoom(node, line.element()))) {
                var step = line.remove();
                if (!done[step.index()]) {
                    enter(step);
                }
            }
        }
    }

    private boolean hasRoom(int node, Step step) {
        return now[node] + step.bytes() <= most[node];
    }
}
