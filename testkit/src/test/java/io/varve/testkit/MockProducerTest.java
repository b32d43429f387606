// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.client.OffsetAndMetadata;
import io.varve.client.Outcome;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.OffsetMismatchException;
import io.varve.client.errors.ProducerFencedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class MockProducerTest {
    private final MockProducer<String, String> producer = new MockProducer<>(Serde.string(), Serde.string());

    @Test
    void shouldLetTheTestDecideAboutHeldSendsInTheirOrder() {
        producer.hold();
        var lost = producer.send(ProducerRecord.of("t", "lost"));
        var kept = producer.send(ProducerRecord.of("t", "kept"));

        producer.failNext(MockErrors.timeout());
        assertThat(lost).isCompletedExceptionally();
        assertThat(kept).isNotDone();

        producer.close();
        assertThat(kept.join().offset()).isZero();
        assertThat(producer.history()).extracting(ProducerRecord::value).containsExactly("kept");
        assertThatThrownBy(() -> producer.sendSync(ProducerRecord.of("t", "late")))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldTellAFailureAsItIsToCallbacksAndToWhoWaits() {
        VarveException error = MockErrors.timeout();
        List<VarveException> told = new ArrayList<>();
        producer.failNext(error);
        producer.failNext(error);

        producer.send(ProducerRecord.of("t", "a"), (place, failure) -> told.add(failure));

        assertThat(told).containsExactly(error);
        assertThatThrownBy(() -> producer.sendSync(ProducerRecord.of("t", "b"))).isSameAs(error);
        assertThat(producer.metrics().recordsFailed()).isEqualTo(2);
    }

    @Test
    void shouldNotWaitInACallbackNorInACloseWithoutTime() {
        List<Throwable> thrown = new ArrayList<>();
        producer.send(ProducerRecord.of("t", "a"), (place, failure) -> thrown.add(catchThrowable(producer::flush)));
        var held = producer.hold().send(ProducerRecord.of("t", "b"));

        assertThatThrownBy(() -> producer.close(Duration.ZERO)).hasMessageContaining("did not check its future");

        assertThat(thrown).singleElement().isInstanceOf(IllegalStateException.class);
        assertThat(held).isCompletedExceptionally();
    }

    @Test
    void shouldNotBeginOrEndATransactionInTheCompletionOfASend() {
        var transaction = producer.transactional().hold().begin();
        var thrown = transaction
                .send(ProducerRecord.of("t", "a"))
                .thenApply(place -> Stream.<ThrowingCallable>of(
                                transaction::commit, transaction::abort, transaction::close, producer::begin)
                        .map(call -> catchThrowable(call))
                        .toList());

        transaction.commit();

        assertThat(thrown.join()).allSatisfy(one -> assertThat(one).hasMessageContaining("would deadlock"));
        assertThat(producer.history()).hasSize(1);
    }

    @Test
    void shouldKeepOnlyTheRecordsAndOffsetsOfCommittedTransactions() {
        var offsets = Map.of(TopicPartition.of("in", 0), OffsetAndMetadata.of(5));
        var group = new MockConsumer<String, String>().groupMetadata();
        producer.transactional().failNext(MockErrors.timeout());
        try (var failed = producer.begin()) {
            failed.send(ProducerRecord.of("t", "lost"));
            failed.commitOffsets(offsets, group);
            assertThatThrownBy(failed::commit)
                    .isInstanceOfSatisfying(
                            VarveException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        }
        assertThat(producer.committedOffsets("mock")).isEmpty();

        var retried = producer.begin();
        retried.send(ProducerRecord.of("t", "kept"));
        retried.commitOffsets(offsets, group);
        producer.failNextCommit(MockErrors.timeout());
        assertThatThrownBy(retried::commit).isInstanceOf(VarveException.class);
        assertThatThrownBy(retried::abort).isInstanceOf(IllegalStateException.class);
        retried.commit();

        var fenced = producer.begin();
        assertThat(fenced.send(ProducerRecord.of("t", "behind the marker"))
                        .join()
                        .offset())
                .isEqualTo(2);
        producer.fence();
        assertThatThrownBy(fenced::commit).isInstanceOf(ProducerFencedException.class);
        assertThat(producer.history()).extracting(ProducerRecord::value).containsExactly("kept");
        assertThat(producer.committedOffsets("mock")).isEqualTo(offsets);
    }

    @Test
    void shouldAppendOnlyAtTheExpectedOffset() {
        var record = ProducerRecord.of("t", "k", "v");
        assertThat(producer.sendIfSync(record.expectOffset(0).and(record)).offset())
                .isEqualTo(1);
        assertThatThrownBy(() -> producer.sendIfSync(record.expectOffset(1)))
                .isInstanceOfSatisfying(
                        OffsetMismatchException.class,
                        e -> assertThat(e.endOffset()).isEqualTo(2));
        assertThat(producer.history()).hasSize(2);
    }
}
