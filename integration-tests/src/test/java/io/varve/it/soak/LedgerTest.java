// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private final List<String> violations = new ArrayList<>();
    private long nowNanos;
    private final Ledger ledger = new Ledger("t", Ledger.Guarantee.IN_ORDER, 32, () -> nowNanos, violations::add);

    @Test
    void shouldAcceptADeliveryBeforeItsAcknowledgementAndARepeatedOffset() {
        byte[] value = ledger.next();
        ledger.consumed(0, 0, value);
        ledger.acknowledged(value);
        ledger.consumed(0, 0, value);

        assertThat(ledger.audit()).isZero();
        assertThat(violations).isEmpty();
    }

    @Test
    void shouldReportOnlyAnAcknowledgedRecordAsLost() {
        ledger.next();
        ledger.acknowledged(ledger.next());
        assertThat(ledger.audit()).isOne();

        nowNanos += Ledger.DEADLINE.toNanos() + 1;

        assertThat(ledger.audit()).isZero();
        assertThat(violations).singleElement().asString().contains("record 1 was acknowledged, but not delivered");
    }

    @Test
    void shouldReportReorderedDuplicatedAbortedAndDamagedRecords() {
        byte[] first = ledger.next();
        byte[] second = ledger.next();
        ledger.consumed(0, 0, second);
        ledger.consumed(0, 1, first);
        ledger.consumed(0, 2, second);
        ledger.consumed(0, 3, ledger.nextAborted());
        byte[] damaged = ledger.next();
        damaged[20]++;
        ledger.consumed(0, 4, damaged);

        assertThat(violations)
                .satisfiesExactly(
                        text -> assertThat(text).contains("record 0 follows record 1"),
                        text -> assertThat(text).contains("record 1 was delivered twice"),
                        text -> assertThat(text).contains("record 2", "aborted"),
                        text -> assertThat(text).contains("record 3 is damaged"));
    }
}
