// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static io.varve.metadata.balance.Layout.NONE;

import java.util.stream.IntStream;

/**
 * Balances preferred leaders without changing replica counts. It first picks other leaders among a partition's replicas, which copies nothing.
 * Nodes swap partitions only if that is not enough, for example if one node has all unreplicated partitions. Without racks, nodes then differ by at
 * most one leader. <i>Confined to one thread.</i>
 */
final class EvenLeaders {

    private final Layout layout;
    private final NodeTable nodes;

    EvenLeaders(Layout layout) {
        this.layout = layout;
        this.nodes = layout.nodes();
    }

    /** Returns whether the layout changed. */
    boolean run() {
        boolean any = !isEven() && new LeaderPaths(layout).run();
        return !isEven() && exchangeAll() || any;
    }

    private boolean isEven() {
        var led = IntStream.of(nodes.taking()).map(layout::led).summaryStatistics();
        return led.getCount() == 0 || led.getMax() - led.getMin() < 2;
    }

    private boolean exchangeAll() {
        var holdings = new Holdings(layout);
        boolean any = false;
        boolean done = false;
        while (!done) {
            done = true;
            for (int from : nodes.taking()) {
                for (int to : nodes.taking()) {
                    while (layout.led(from) >= layout.led(to) + 2 && exchange(holdings, from, to)) {
                        done = false;
                        any = true;
                    }
                }
            }
        }
        return any;
    }

    /** Swaps the smallest movable partition that {@code from} leads for the smallest that {@code to} follows. */
    private boolean exchange(Holdings holdings, int from, int to) {
        int given = NONE;
        for (int p : holdings.of(from)) {
            if (layout.leader(p) == from && layout.mayPass(p, from, to)) {
                given = p;
                break;
            }
        }
        if (given == NONE) {
            return false;
        }
        for (int p : holdings.of(to)) {
            if (layout.leader(p) != to && layout.mayPass(p, to, from)) {
                holdings.exchange(from, given, to, p);
                return true;
            }
        }
        return false;
    }
}
