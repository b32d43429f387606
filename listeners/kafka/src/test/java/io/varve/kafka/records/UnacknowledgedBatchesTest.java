// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.kafka.records.UnacknowledgedBatches.Batch;
import io.varve.kafka.records.UnacknowledgedBatches.Key;
import io.varve.kafka.records.UnacknowledgedBatches.Order;
import org.junit.jupiter.api.Test;

class UnacknowledgedBatchesTest {
    private static final Key KEY = new Key("orders", 0, 7);

    private final UnacknowledgedBatches batches = new UnacknowledgedBatches();

    @Test
    void shouldTakeOnlyTheFirstBatchOfARetriedPipelineForTheOldest() {
        assertThat(arrives(1, 10)).isEqualTo(Order.FIRST);
        assertThat(arrives(1, 11)).isEqualTo(Order.FOLLOWS);
        assertThat(arrives(1, 10)).isEqualTo(Order.RETRY);
        assertThat(arrives(1, 11)).isEqualTo(Order.FOLLOWS);
        assertThat(arrives(1, 11)).isEqualTo(Order.RETRY);
    }

    @Test
    void shouldNotInferARetryFromAnotherConnectionOrEpoch() {
        arrives(1, 11);

        assertThat(arrives(2, 10)).isEqualTo(Order.FIRST);
        assertThat(arrives(1, 12)).isEqualTo(Order.FOLLOWS);
        assertThat(batches.arrived(new Batch(KEY, 1, (short) 1, 5), true)).isEqualTo(Order.FIRST);
    }

    @Test
    void shouldFollowASequenceThatWraps() {
        arrives(1, Integer.MAX_VALUE);

        assertThat(arrives(1, 0)).isEqualTo(Order.FOLLOWS);
        assertThat(arrives(1, Integer.MAX_VALUE)).isEqualTo(Order.RETRY);
    }

    @Test
    void shouldRememberNothingOfAProducerWhoseFirstBatchesWereAcknowledged() {
        Batch first = new Batch(KEY, 1, (short) 0, 0);
        Batch second = new Batch(KEY, 1, (short) 0, 1);
        batches.arrived(first, false);
        assertThat(batches.arrived(second, false)).isEqualTo(Order.FOLLOWS);

        batches.acknowledged(first);
        assertThat(batches.size()).isOne();
        batches.acknowledged(second);
        batches.arrived(new Batch(KEY, 1, (short) 0, 2), false);

        assertThat(batches.size()).isZero();
    }

    @Test
    void shouldStayBounded() {
        for (long id = 0; id <= UnacknowledgedBatches.ENTRIES_MAX; id++) {
            batches.arrived(new Batch(new Key("orders", 0, id), 1, (short) 0, 0), false);
        }

        assertThat(batches.size()).isEqualTo(UnacknowledgedBatches.ENTRIES_MAX);
        assertThat(arrives(1, 1)).as("only the oldest was dropped").isEqualTo(Order.FOLLOWS);
    }

    @Test
    void shouldRememberABatchThatFailedBeforeTheDeletionWasKnown() {
        Batch refused = new Batch(KEY, 1, (short) 0, 10);
        batches.arrived(refused, false);
        batches.failed(refused);

        assertThat(arrives(1, 11)).isEqualTo(Order.FOLLOWS);
    }

    private Order arrives(int connection, int sequence) {
        return batches.arrived(new Batch(KEY, connection, (short) 0, sequence), true);
    }
}
