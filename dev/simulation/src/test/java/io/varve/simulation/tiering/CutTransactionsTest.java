// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class CutTransactionsTest {
    /** A loss has affected transaction 2. */
    private static CutTransactions cut(Set<Integer> moves, Set<Integer> ledger, int offsetOf) {
        return new CutTransactions(moves, ledger, offsetOf, number -> number == 2);
    }

    @Test
    void shouldExemptTheTransactionThatALossAffected() {
        assertThat(cut(Set.of(1, 2), Set.of(1), 1).isAtomic()).isTrue();
        assertThat(cut(Set.of(1), Set.of(1), 2).isAtomic()).isTrue();
        assertThat(cut(Set.of(1, 3), Set.of(1, 2, 3), 3).isAtomic()).isTrue();
    }

    @Test
    void shouldSeeATornTransactionBeforeAndAfterALoss() {
        assertThat(cut(Set.of(1, 2), Set.of(2), 2).isAtomic()).isFalse();
        assertThat(cut(Set.of(1, 2, 3), Set.of(1), 3).isAtomic()).isFalse();
        assertThat(cut(Set.of(1, 2, 3), Set.of(1, 3), 2).isAtomic()).isFalse();
        assertThat(cut(Set.of(1, 2), Set.of(1), 3).isAtomic()).isFalse();
    }

    @Test
    void shouldEndTheExemptionOfTheOffsetWithTheNextTransaction() {
        assertThat(cut(Set.of(1, 2), Set.of(1, 2), 1).mayLackOffset()).isTrue();
        assertThat(cut(Set.of(1, 2, 3), Set.of(1, 2, 3), 3).mayLackOffset()).isFalse();
    }
}
