// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionState;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransactionReportsTest {
    private static final long NOW = 1_000_000;
    private static final OpenTransaction OPEN = OpenTransaction.newBuilder()
            .setProducerId(12)
            .setProducerEpoch(3)
            .setFirstOffset(812)
            .setStartTimeMs(NOW - 43_000)
            .build();

    @Test
    void shouldShowAnAgeOnlyForOpenTransactions() {
        assertThat(TransactionReport.list(
                        List.of(
                                id(TransactionState.TRANSACTION_STATE_ONGOING).build(),
                                id(TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT)
                                        .build()),
                        NOW))
                .isEqualTo("""
                        ID         STATE            OPEN-FOR  TIMEOUT  PRODUCER  EPOCH  COORDINATOR
                        billing-7  ongoing               43s       1m        12      3            2
                        billing-7  complete-commit         -       1m        12      3            2
                        """);
    }

    @Test
    void shouldSayWhenAnOngoingTransactionTimesOut() {
        TransactionDescription ongoing =
                id(TransactionState.TRANSACTION_STATE_ONGOING).build();

        assertThat(TransactionReport.describe(ongoing, NOW)).contains("open for 43s, and times out in 17s");
        assertThat(TransactionReport.describe(ongoing, NOW + 60_000)).contains("times out in 0ms");
    }

    @Test
    void shouldSayWhyATransactionWasAbortedAndWhatDelaysItsMarkers() {
        var aborting = id(TransactionState.TRANSACTION_STATE_PREPARE_ABORT).setEndCause(EndCause.END_CAUSE_TIMEOUT);
        aborting.addPartitionsBuilder().setTopic("orders").setPartition(3).setMarkerProblem("it has no leader");

        assertThat(TransactionReport.describe(aborting.build(), NOW))
                .contains("because it timed out", "orders          3  it has no leader");
    }

    @Test
    void shouldFindATransactionOnlyByItsFirstOffset() {
        PartitionTransactions found = found(ListTransactionsResponse.newBuilder());

        assertThat(found.at(812)).isEqualTo(OPEN);
        assertThatThrownBy(() -> found.at(813))
                .isInstanceOfSatisfying(
                        CommandFailure.class,
                        failure -> assertThat(failure.hint()).endsWith(": 812"));
    }

    @Test
    void shouldWarnUnlessTheTransactionIsKnownToHang() {
        assertThat(known(TransactionState.TRANSACTION_STATE_ONGOING)
                        .warning(OPEN)
                        .orElseThrow())
                .contains("varve transaction abort billing-7");
        assertThat(known(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT)
                        .warning(OPEN)
                        .orElseThrow())
                .contains("commit markers");
        assertThat(known(TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT).warning(OPEN))
                .isEmpty();

        var unknown = ListTransactionsResponse.newBuilder();
        assertThat(found(unknown).warning(OPEN).orElseThrow())
                .as("the id may be hidden from the operator")
                .contains("varve why orders:3");
        unknown.addErrorsBuilder().setMessage("node 2 is down");
        assertThat(found(unknown).warning(OPEN).orElseThrow()).contains("node 2 is down");
    }

    @Test
    void shouldNameTheIdOfAPartitionsTransactionIfACoordinatorKnowsIt() {
        assertThat(known(TransactionState.TRANSACTION_STATE_ONGOING).table(NOW))
                .containsPattern("812 +12 +3 +43s +billing-7 +ongoing");
        assertThat(found(ListTransactionsResponse.newBuilder()).table(NOW)).containsPattern("43s +- +unknown");
    }

    @Test
    void shouldQuoteAnIdThatCouldControlATerminalOrAShell() {
        var odd = id(TransactionState.TRANSACTION_STATE_ONGOING).setTransactionalId("a\u001b; b");
        PartitionTransactions found =
                found(ListTransactionsResponse.newBuilder().addTransactions(odd));

        assertThat(List.of(
                        TransactionReport.list(List.of(odd.build()), NOW),
                        TransactionReport.describe(odd.build(), NOW),
                        found.table(NOW),
                        found.warning(OPEN).orElseThrow()))
                .allSatisfy(
                        text -> assertThat(text).contains("$'a\\" + "u001b; b'").doesNotContain("\u001b"));
    }

    private static PartitionTransactions known(TransactionState state) {
        return found(ListTransactionsResponse.newBuilder().addTransactions(id(state)));
    }

    private static PartitionTransactions found(ListTransactionsResponse.Builder ids) {
        return new PartitionTransactions(
                TopicPartition.of("orders", 3),
                ListOpenTransactionsResponse.newBuilder().addTransactions(OPEN).build(),
                ids.build());
    }

    private static TransactionDescription.Builder id(TransactionState state) {
        return TransactionDescription.newBuilder()
                .setTransactionalId("billing-7")
                .setState(state)
                .setProducerId(12)
                .setProducerEpoch(3)
                .setTimeoutMs(60_000)
                .setStartTimeMs(NOW - 43_000)
                .setLastUpdateTimeMs(NOW)
                .setCoordinatorId(2);
    }
}
