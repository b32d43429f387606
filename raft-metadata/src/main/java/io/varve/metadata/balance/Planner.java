// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.balance.MoveOrder.Step;
import io.varve.metadata.balance.Plan.NodeShares;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.Plan.Share;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Plans the assignment of replicas and preferred leaders. It balances replica counts, then preferred leaders, then bytes across the
 * available nodes. Earlier goals take priority, because no step undoes the result of an earlier one:
 *
 * <pre>
 * {@link NecessaryMoves}   leaving nodes, numbers of replicas, racks
 * {@link EvenReplicas}     nodes differ by one replica at most
 * {@link EvenLeaders}      and by one preferred leader
 * {@link EvenBytes}        and by a fifth of the average, or the largest partition
 * </pre>
 *
 * <p>The steps repeat until none changes anything, so planning again after a completed plan yields no moves. Racks and unmovable
 * partitions may leave a larger difference, which no single move or swap can reduce. The planner is stateless and deterministic.
 */
public final class Planner {

    private Planner() {}

    /** @param sizes bytes of one replica of each partition */
    public static Plan plan(MetadataImage image, ToLongFunction<ReplicaId> sizes, Goal goal) {
        return plan(new PlanTask(image, goal, partition -> true, Set.of()), sizes);
    }

    /** @param sizes bytes of one replica of each partition */
    public static Plan plan(PlanTask task, ToLongFunction<ReplicaId> sizes) {
        var goal = task.goal();
        var nodes = new NodeTable(task.image().brokers().values(), goal.leaving(), task.spared());
        var layout = new Layout(task.image(), nodes, sizes);
        var before = shares(layout);
        var problems = NecessaryMoves.make(layout, goal, task.movable());
        if (!goal.onlyLeaving()) {
            evenOut(layout);
        }
        return plan(layout, before, problems);
    }

    private static void evenOut(Layout layout) {
        boolean any = true;
        while (any) {
            any = new EvenReplicas(layout).run();
            any |= new EvenLeaders(layout).run();
            any |= new EvenBytes(layout).run();
        }
    }

    private static List<Share> shares(Layout layout) {
        return IntStream.range(0, layout.nodes().count())
                .mapToObj(layout::share)
                .toList();
    }

    private static Plan plan(Layout layout, List<Share> before, List<MetadataError> problems) {
        var after = shares(layout);
        var moves = new ArrayList<PlannedMove>();
        var steps = new ArrayList<Step>();
        for (int p = 0; p < layout.partitions(); p++) {
            var was = layout.nodes().numbers(layout.origin(p).partition().wantedReplicas());
            if (layout.isFree(p) && !Arrays.equals(was, layout.replicas(p))) {
                var step = new Step(
                        steps.size(),
                        layout.size(p) + 1,
                        without(layout.replicas(p), was),
                        without(was, layout.replicas(p)));
                steps.add(step);
                moves.add(move(layout, p, was, step.gets().length));
            }
        }
        var shares = new ArrayList<NodeShares>();
        for (int i = 0; i < before.size(); i++) {
            var node = layout.nodes().node(i);
            shares.add(new NodeShares(node.id(), node.rack(), before.get(i), after.get(i)));
        }
        var order = MoveOrder.of(steps, weights(before), weights(after));
        return new Plan(order.stream().map(moves::get).toList(), shares, problems);
    }

    private static PlannedMove move(Layout layout, int p, int[] was, int copies) {
        var origin = layout.origin(p);
        return new PlannedMove(
                origin.topic().name(),
                origin.partition().partition(),
                layout.nodes().ids(was),
                layout.nodes().ids(layout.replicas(p)),
                copies * origin.bytes());
    }

    private static long[] weights(List<Share> shares) {
        return shares.stream()
                .mapToLong(share -> share.bytes() + share.replicas())
                .toArray();
    }

    private static int[] without(int[] these, int[] others) {
        return Arrays.stream(these)
                .filter(node -> Arrays.stream(others).noneMatch(other -> other == node))
                .toArray();
    }
}
