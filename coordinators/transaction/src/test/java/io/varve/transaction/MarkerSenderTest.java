// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Error;
import io.varve.transaction.machine.TransactionSettings;
import org.junit.jupiter.api.Test;

class MarkerSenderTest {
    private final TestCoordinator test = new TestCoordinator(TransactionSettings.DEFAULT);

    @Test
    void shouldResetTheBackoffWhenThePartitionHasAnotherLeader() {
        var producer = test.init();
        test.get(test.write(producer, TestCoordinator.FIRST));
        test.commitsMarkers = false;
        var unused = test.commit(producer);
        for (int i = 0; i < 8; i++) {
            refuseAndPass(1000);
        }
        refuseAndPass(10);

        test.leaders.put(TestCoordinator.FIRST, new MarkerPort.Leader(2, 6));
        pass(250);
        assertThat(test.unanswered).extracting(TestCoordinator.Sent::node).containsExactly(2);
        refuseAndPass(50);
        assertThat(test.unanswered).hasSize(1);
        pass(2000);
        assertThat(test.unanswered).hasSize(1);
    }

    private void refuseAndPass(long millis) {
        test.unanswered
                .remove()
                .answer(Error.newBuilder().setMessage("not ready").build());
        test.settle();
        pass(millis);
    }

    private void pass(long millis) {
        for (long passed = 0; passed < millis; passed += 10) {
            test.advance(10);
        }
    }
}
