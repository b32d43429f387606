// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import static io.varve.transaction.TestCoordinator.FIRST;
import static io.varve.transaction.TestCoordinator.ID;
import static io.varve.transaction.TestCoordinator.TIMEOUT_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ErrorReason;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** T29: an identity that a lost record handed out is never handed out again. */
class UncleanRecoveryTest {
    private final TestCoordinator test = new TestCoordinator(TransactionSettings.DEFAULT);
    private final ProducerIdAndEpoch first = test.init();

    /** Starts another instance, and loses the record of that. */
    private ProducerIdAndEpoch loseAnInstance() {
        long kept = test.log.endOffset();
        ProducerIdAndEpoch lost = test.init();
        test.recoverUncleanly(kept);
        return lost;
    }

    @Test
    void aNewInstanceGetsANewProducerIdAndTheLostOneIsFenced() {
        ProducerIdAndEpoch lost = loseAnInstance();

        assertThat(test.init().id()).isNotEqualTo(lost.id());
        assertThat(test.write(lost, FIRST)).isCompletedExceptionally();
        assertThat(test.refusal(test.coordinator.init(ID, TIMEOUT_MILLIS, lost)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
    }

    @Test
    void aCommitMarksTheOldProducerIdAndReturnsANewOneAlsoWhenItIsRepeated() {
        loseAnInstance();
        test.get(test.write(first, FIRST));

        ProducerIdAndEpoch next = test.get(test.commit(first));

        assertThat(next.id()).isNotEqualTo(first.id());
        assertThat(test.markers).extracting(marker -> marker.getProducerId()).containsExactly(first.id());
        test.failOver();
        assertThat(test.get(test.commit(first))).isEqualTo(next);
    }

    @Test
    void anAbortWithoutATransactionReturnsANewProducerId() {
        loseAnInstance();

        assertThat(test.get(test.coordinator.end(ID, first, false, true)).id()).isNotEqualTo(first.id());
    }

    @Test
    void anAbortAfterATimeoutDoesNotReturnTheEpochThatTheTimeoutRaised() {
        loseAnInstance();
        test.get(test.write(first, FIRST));
        test.advance(TIMEOUT_MILLIS);

        ProducerIdAndEpoch next = test.get(test.coordinator.end(ID, first, false, true));

        assertThat(next.id()).isNotEqualTo(first.id());
        assertThat(test.get(test.coordinator.end(ID, first, false, true))).isEqualTo(next);
    }

    @Test
    void anInitAfterATimeoutDoesNotReturnTheEpochThatTheTimeoutRaised() {
        loseAnInstance();
        test.get(test.write(first, FIRST));
        test.advance(TIMEOUT_MILLIS);

        ProducerIdAndEpoch next = test.get(test.coordinator.init(ID, TIMEOUT_MILLIS, first));

        assertThat(next.id()).isNotEqualTo(first.id());
        assertThat(test.get(test.coordinator.init(ID, TIMEOUT_MILLIS, first))).isEqualTo(next);
    }

    @Test
    void anIdStaysStaleThroughRewritesAndFailovers() {
        ProducerIdAndEpoch lost = loseAnInstance();
        test.refusal(test.write(lost, FIRST));
        test.failOver();
        test.get(test.coordinator.add(ID, first, List.of(FIRST)));
        assertThat(test.get(test.coordinator.end(ID, first, true, false))).isEqualTo(first);
        test.advance(1_000);
        test.failOver();

        assertThat(test.init().id()).isNotEqualTo(lost.id());
    }

    @Test
    void theNewProducerIdLastsUntilTheNextUncleanRecovery() {
        loseAnInstance();
        test.get(test.write(first, FIRST));
        long renewed = test.get(test.commit(first)).id();
        test.failOver();

        assertThat(test.init()).isEqualTo(new ProducerIdAndEpoch(renewed, (short) 1));
        test.failOver();
        assertThat(loseAnInstance()).isEqualTo(new ProducerIdAndEpoch(renewed, (short) 2));
        assertThat(test.init().id()).isGreaterThan(renewed);
    }
}
