// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * The committed transactions at a consistent point, by their ascending numbers (I61). A permitted loss exempts only those that it has affected.
 *
 * @param offsetOf the transaction that committed the group's offset; -1 if there is no offset
 * @param isLost whether a loss has removed a transaction's decision, or one of its writes or markers
 */
record CutTransactions(Set<Integer> moves, Set<Integer> ledger, int offsetOf, IntPredicate isLost) {
    SortedSet<Integer> all() {
        SortedSet<Integer> all = new TreeSet<>(moves);
        all.addAll(ledger);
        if (offsetOf >= 0) {
            all.add(offsetOf);
        }
        return all;
    }

    /** Whether each checked transaction is in both topics, and the offset is that of the last one or of a later, exempt one. */
    boolean isAtomic() {
        return offsetOf >= lastChecked()
                && all().stream()
                        .allMatch(number -> isLost.test(number) || (moves.contains(number) && ledger.contains(number)));
    }

    /** Whether a loss may have removed a newer offset. That ends with the next checked transaction. */
    boolean mayLackOffset() {
        return all().tailSet(offsetOf).stream().anyMatch(isLost::test);
    }

    boolean isCheckedAfterLoss() {
        return all().headSet(lastChecked()).stream().anyMatch(isLost::test);
    }

    private int lastChecked() {
        return all().stream().filter(number -> !isLost.test(number)).reduce(-1, Math::max);
    }

    @Override
    public String toString() {
        return "the transactions " + moves + " and " + ledger + ", and the offset of " + offsetOf + "; exempt are "
                + all().stream().filter(isLost::test).toList();
    }
}
