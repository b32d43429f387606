// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.internal.v1.MarkerHold;
import io.varve.transaction.machine.TransactionSettings;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** T30 */
class MarkerHoldTest {
    private final TestCoordinator node = new TestCoordinator(TransactionSettings.DEFAULT);

    private CompletableFuture<Long> hold(long id, boolean release) {
        return node.run(node.coordinator.hold(MarkerHold.newBuilder()
                .setShard(TestCoordinator.SHARD)
                .setId(id)
                .setRelease(release)
                .build()));
    }

    private void commit() {
        var producer = node.init();
        node.get(node.write(producer, TestCoordinator.FIRST));
        node.get(node.commit(producer));
    }

    @Test
    void shouldAcknowledgeACommitButDelayItsMarkersUntilTheRelease() {
        long receipt = node.get(hold(1, false));
        commit();
        assertThat(hold(2, false)).isCompletedExceptionally();
        assertThat(hold(2, true)).isCompletedExceptionally();
        assertThat(node.markers).isEmpty();
        assertThat(hold(1, true)).isCompletedWithValue(receipt);
        assertThat(node.markers).hasSize(1);
        node.failOver();
        commit();
    }

    @Test
    void shouldWaitForTheMarkersOfAnEarlierCoordinator() {
        node.commitsMarkers = false;
        commit();
        node.failOver();
        var held = hold(1, false);
        assertThat(held).isNotDone();
        node.commitsMarkers = true;
        assertThat(node.get(held)).isPositive();
    }

    @Test
    void shouldEndByItselfAndGiveADuplicateAnotherReceipt() {
        long receipt = node.get(hold(1, false));
        commit();
        node.advance(MarkerGate.HOLD_MAX.toMillis());
        assertThat(node.markers).hasSize(1);
        assertThat(hold(1, true)).isCompletedExceptionally();
        assertThat(node.get(hold(1, false))).isNotEqualTo(receipt);
    }

    @Test
    void shouldConfirmNoHoldAfterAFailoverOrWithoutAWrite() {
        node.get(hold(1, false));
        node.failOver();
        assertThat(hold(1, true)).isCompletedExceptionally();
        node.get(hold(2, false));
        node.commitsWrites = false;
        assertThat(hold(2, true)).isNotDone();
    }
}
