// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ConsumerRecord;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.RebalanceListener;
import io.varve.client.TopicPartition;
import io.varve.client.errors.TimeoutException;
import io.varve.client.errors.UnknownMemberIdException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MockConsumerTest {
    private static final TopicPartition ORDERS = TopicPartition.of("orders", 0);

    private final MockConsumer<String, String> consumer = new MockConsumer<>();

    @Test
    void shouldReadAgainWhatWasNotCommittedWhenAPartitionComesBack() {
        List<String> heard = new ArrayList<>();
        consumer.subscribe(List.of("orders"), new RebalanceListener() {
            @Override
            public void onRevoked(Collection<TopicPartition> partitions) {
                heard.add("revoked at " + consumer.position(ORDERS));
            }

            @Override
            public void onAssigned(Collection<TopicPartition> partitions) {
                heard.add("assigned at " + consumer.position(ORDERS));
            }
        });
        consumer.add("others", null, "not subscribed");
        consumer.add("orders", null, "a");
        assertThat(consumer.poll(Duration.ZERO))
                .extracting(ConsumerRecord::value)
                .containsExactly("a");
        consumer.commit();
        consumer.add("orders", null, "b");
        consumer.poll(Duration.ZERO);
        consumer.failNextCommit(MockErrors.timeout());
        assertThat(consumer.commitAsync()).isCompletedExceptionally();

        consumer.rebalance(List.of());
        assertThat(consumer.poll(Duration.ZERO)).isEmpty();
        assertThatThrownBy(() -> consumer.commit(Map.of(ORDERS, OffsetAndMetadata.of(2))))
                .isInstanceOf(UnknownMemberIdException.class);
        consumer.rebalance(List.of(ORDERS));

        assertThat(consumer.poll(Duration.ZERO))
                .extracting(ConsumerRecord::value)
                .containsExactly("b");
        assertThat(heard).containsExactly("assigned at 0", "revoked at 2", "assigned at 1");
    }

    @Test
    void shouldEndAPollThatWaitsForARecordOrAFailure() {
        consumer.assign(List.of(ORDERS));
        var read = CompletableFuture.supplyAsync(() -> consumer.poll(Duration.ofMillis(Long.MAX_VALUE)));
        consumer.add("orders", "k", "v");
        assertThat(read.join()).hasSize(1);

        var failing = CompletableFuture.supplyAsync(() -> consumer.poll(Duration.ofDays(1)));
        consumer.failNextPoll(MockErrors.timeout());
        assertThatThrownBy(failing::join).hasCauseInstanceOf(TimeoutException.class);
    }
}
