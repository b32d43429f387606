// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PushBudgetTest {
    private final PushBudget budget = new PushBudget(1200);
    private final List<String> woken = new ArrayList<>();

    private PushBudget.Account open(int node, String name) {
        return budget.open(node, () -> woken.add(name));
    }

    @Test
    void aPeerThatAcknowledgesNothingLeavesHalfToTheOthers() {
        assertThat(open(2, "a").acquire(1, 5000)).isEqualTo(600);
        assertThat(open(2, "b").acquire(1, 5000)).isZero();
        assertThat(open(3, "c").acquire(1, 5000)).isEqualTo(600);
    }

    @Test
    void morePeersGetSmallerParts() {
        for (int node = 2; node <= 5; node++) {
            open(node, "a").acquire(100, 100);
        }
        assertThat(open(2, "b").acquire(1, 5000)).isEqualTo(200);
    }

    @Test
    void aBatchThatExceedsTheBudgetIsSentAlone() {
        assertThat(open(2, "a").acquire(9000, 100)).isEqualTo(9000);
        assertThat(open(2, "b").acquire(1, 1)).isZero();
    }

    @Test
    void returnedCreditGoesToThePartitionThatHasWaitedLongest() {
        var busy = open(2, "busy");
        var first = open(2, "first");
        busy.acquire(600, 600);
        first.acquire(400, 400);
        open(2, "second").acquire(400, 400);

        busy.hold(300, false);

        assertThat(woken).containsExactly("first");
        assertThat(busy.acquire(1, 1)).isZero();
        assertThat(first.acquire(400, 400)).isEqualTo(400);
    }

    @Test
    void creditThatAnEndedSessionWasGrantedPassesToTheNext() {
        var busy = open(2, "busy");
        var ended = open(2, "ended");
        var next = open(2, "next");
        busy.acquire(600, 600);
        ended.acquire(600, 600);
        next.acquire(600, 600);
        busy.hold(0, false);

        ended.hold(0, false);
        assertThat(woken).containsExactly("ended", "next");

        next.hold(0, false);
        assertThat(budget.usedBytes()).isZero();
        assertThat(budget.waiting()).isZero();
    }
}
