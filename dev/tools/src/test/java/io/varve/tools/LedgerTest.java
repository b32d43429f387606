// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.tools.Ledger.Due;
import io.varve.tools.Ledger.Fault;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LedgerTest {
    /** Items 0 and 2 have the same key. */
    private final Ledger ledger = new Ledger(2);

    private void work(int item, long deliveredNanos, long finishedNanos) {
        ledger.sent(item, Due.YES);
        ledger.delivered(item, deliveredNanos, deliveredNanos);
        ledger.finished(item, finishedNanos);
    }

    private void assertOnly(Fault expected, int item) {
        for (Fault fault : Fault.values()) {
            assertThat(ledger.find(fault)).as("%s", fault).isEqualTo(fault == expected ? new int[] {item} : new int[0]);
        }
        assertThatThrownBy(() -> ledger.requireNoFaults("jobs"))
                .hasMessageContainingAll("1 jobs were", "[" + item + "]");
    }

    @Test
    void shouldAllowRedeliveryBeforeTheConfirmationAndAnyOrderAcrossKeys() {
        work(1, 1, 2);
        work(0, 5, 6);
        work(0, 3, 4);
        ledger.confirmed(0, 7);
        work(2, 5, 8);
        ledger.requireNoFaults("jobs");
        assertThat(ledger.totals()).isEqualTo(new Ledger.Totals(4, 3, 1, 0));
    }

    @Test
    void shouldFindALostItemOnlyIfItWasAcknowledged() {
        ledger.sent(0, Due.UNKNOWN);
        ledger.sent(1, Due.YES);
        ledger.delivered(1, 1, 1);
        assertOnly(Fault.LOST, 1);
    }

    @Test
    void shouldFindTheFaultsOfAQueueWithoutAClock() {
        ledger.acknowledgedBelow(3);
        assertThatThrownBy(() -> ledger.process(3)).hasMessageContaining("never sent");
        assertThatThrownBy(() -> ledger.process(2)).hasMessageContaining("overtook record 0");
        assertThat(IntStream.of(0, 1, 0, 2).map(ledger::process).toArray()).containsExactly(1, 2, 0, 3);
        ledger.confirm(0);
        ledger.confirm(2);
        ledger.requireNoFaults("jobs");
        ledger.process(2);
        assertOnly(Fault.REDELIVERED, 2);
    }

    @Test
    void shouldFindADuplicate() {
        ledger.acknowledgedBelow(2);
        IntStream.of(0, 1, 1).forEach(ledger::seen);
        assertOnly(Fault.DUPLICATED, 1);
    }

    @Test
    void shouldFindAnItemThatWasNeverSent() {
        ledger.seen(5);
        assertOnly(Fault.UNEXPECTED, 5);
    }

    @Test
    void shouldFindADeliveryAfterAConfirmedAcknowledgement() {
        work(0, 4, 5);
        work(0, 1, 2);
        ledger.confirmed(0, 3);
        assertOnly(Fault.REDELIVERED, 0);
    }

    @Test
    void shouldFindAnItemThatOvertakesAnotherOfItsKey() {
        work(0, 1, 3);
        work(2, 2, 4);
        assertOnly(Fault.REORDERED, 2);
    }

    @Test
    void shouldLetAnItemFollowADeadLetterOnlyAfterItsLastDelivery() {
        ledger.sent(0, Due.YES);
        ledger.seen(0);
        work(2, 2, 4);
        ledger.requireNoFaults("jobs");
        ledger.delivered(0, 3, 3);
        assertOnly(Fault.REORDERED, 2);
    }
}
