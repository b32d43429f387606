// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

        producer.close(Duration.ZERO);

        assertThat(thrown).singleElement().isInstanceOf(IllegalStateException.class);
        assertThat(held).isCompletedExceptionally();
    }
}
