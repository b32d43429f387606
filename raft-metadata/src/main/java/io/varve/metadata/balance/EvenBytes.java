// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static io.varve.metadata.balance.Layout.NONE;

import java.util.BitSet;
import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Balances bytes by swapping a large partition for a small one, which preserves each node's replica and preferred leader counts. Nodes may differ
 * by a fifth of the average, because sizes change constantly and such a difference is not worth copying. Without racks, and if every partition may
 * move, nodes end up differing by at most that or the largest partition. <i>Confined to one thread.</i>
 */
final class EvenBytes {

    private static final int TOLERATED_PART = 5;

    private final Layout layout;
    private final NodeTable nodes;
    private long tolerated;

    EvenBytes(Layout layout) {
        this.layout = layout;
        this.nodes = layout.nodes();
    }

    /** Returns whether any replica was moved. */
    boolean run() {
        var taking = nodes.taking();
        if (taking.length < 2) {
            return false;
        }
        var bytes = IntStream.of(taking).mapToLong(layout::bytes).summaryStatistics();
        tolerated = bytes.getSum() / taking.length / TOLERATED_PART;
        return bytes.getMax() - bytes.getMin() > tolerated && exchangeAll(new Holdings(layout));
    }

    private boolean exchangeAll(Holdings holdings) {
        boolean any = false;
        // A pair with no useful swap is skipped until one of its nodes changes. With racks, swaps between other nodes
        // can also open new options, so the loop ends only after all pairs have been tried again.
        var futile = new BitSet();
        boolean found = true;
        while (found) {
            futile.clear();
            found = false;
            while (exchangeOne(holdings, futile)) {
                found = true;
                any = true;
            }
        }
        return any;
    }

    private boolean exchangeOne(Holdings holdings, BitSet futile) {
        var byBytes = IntStream.of(nodes.taking())
                .boxed()
                .sorted(Comparator.comparingLong(layout::bytes))
                .mapToInt(node -> node)
                .toArray();
        for (int i = byBytes.length - 1; i > 0; i--) {
            int full = byBytes[i];
            for (int empty : byBytes) {
                if (layout.bytes(full) - layout.bytes(empty) <= tolerated) {
                    break;
                }
                int pair = full * nodes.count() + empty;
                if (!futile.get(pair)) {
                    if (new Exchange(layout, holdings, full, empty).make()) {
                        forget(futile, full);
                        forget(futile, empty);
                        return true;
                    }
                    futile.set(pair);
                }
            }
        }
        return false;
    }

    private void forget(BitSet futile, int node) {
        int count = nodes.count();
        futile.clear(node * count, (node + 1) * count);
        for (int other = 0; other < count; other++) {
            futile.clear(other * count + node);
        }
    }

    /** A swap of a partition on the fuller node for a smaller one on the emptier node. */
    private static final class Exchange {
        private final Layout layout;
        private final Holdings holdings;
        private final int full;
        private final int empty;
        private final long gap;
        // Partitions that both nodes host and one leads. Passing their leadership to the other node keeps the leader
        // counts unchanged.
        private int ledByFull = NONE;
        private int ledByEmpty = NONE;
        private long bestGain;
        private int bestGiven = NONE;
        private int bestTaken = NONE;

        Exchange(Layout layout, Holdings holdings, int full, int empty) {
            this.layout = layout;
            this.holdings = holdings;
            this.full = full;
            this.empty = empty;
            this.gap = layout.bytes(full) - layout.bytes(empty);
        }

        boolean make() {
            // Rack constraints may leave no candidates.
            int[] given = passing(full, empty);
            int[] taken = given.length == 0 ? given : passing(empty, full);
            if (taken.length == 0) {
                return false;
            }
            findShared();
            int middle = 0;
            for (int one : taken) {
                long ideal = layout.size(one) + gap / 2;
                while (middle < given.length && layout.size(given[middle]) < ideal) {
                    middle++;
                }
                lookFrom(given, middle, 1, one);
                lookFrom(given, middle - 1, -1, one);
                if (bestGiven != NONE && bestGain >= gap / 4) {
                    break; // This is good enough, and later candidates are larger to copy.
                }
            }
            if (bestGiven == NONE) {
                return false;
            }
            apply();
            return true;
        }

        private int[] passing(int from, int to) {
            return IntStream.of(holdings.of(from))
                    .filter(p -> layout.mayPass(p, from, to))
                    .toArray();
        }

        private void findShared() {
            for (int p : holdings.of(empty)) {
                if (layout.leader(p) == empty && ledByEmpty == NONE && layout.holds(full, p)) {
                    ledByEmpty = p;
                } else if (layout.leader(p) == full && ledByFull == NONE) {
                    ledByFull = p;
                }
            }
        }

        /** Searches outwards from the ideal size while a candidate could still beat the best one so far. */
        private void lookFrom(int[] given, int start, int step, int taken) {
            for (int i = start; i >= 0 && i < given.length; i += step) {
                long difference = layout.size(given[i]) - layout.size(taken);
                long gain = Math.min(difference, gap - difference);
                if (gain <= bestGain) {
                    return;
                }
                if (keepsLeaders(given[i], taken)) {
                    bestGain = gain;
                    bestGiven = given[i];
                    bestTaken = taken;
                    return;
                }
            }
        }

        private boolean keepsLeaders(int given, int taken) {
            boolean givesLead = layout.leader(given) == full;
            boolean takesLead = layout.leader(taken) == empty;
            return givesLead == takesLead || (givesLead ? ledByEmpty : ledByFull) != NONE;
        }

        private void apply() {
            boolean givesLead = layout.leader(bestGiven) == full;
            boolean takesLead = layout.leader(bestTaken) == empty;
            holdings.exchange(full, bestGiven, empty, bestTaken);
            if (givesLead && !takesLead) {
                layout.lead(ledByEmpty, full);
            } else if (takesLead && !givesLead) {
                layout.lead(ledByFull, empty);
            }
        }
    }
}
