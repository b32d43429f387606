// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Consoles;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class QueueEndTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final QueueDescription.Builder queue = QueueDescription.newBuilder().setQueue("mailers");
    private final AtomicLong nanos = new AtomicLong();
    private final QueueEnd end =
            new QueueEnd(Consoles.withErrorsTo(err), List.of("mails"), queue::build, TIMEOUT, nanos::get);

    @Test
    void shouldEndOnlyWhenNoRecordOfItsTopicsIsReady() {
        queue.addPartitionsBuilder().setTopic("other").setHighWatermark(99);
        assertThat(end.getAsBoolean()).as("before the first read").isFalse();

        QueuePartitionDescription.Builder mails =
                queue.addPartitionsBuilder().setTopic("mails").setEndOffset(4).setHighWatermark(5);
        assertThat(end.getAsBoolean()).as("with an unread record").isFalse();

        mails.setEndOffset(5).getRecordsBuilder().setAvailable(1);
        assertThat(end.getAsBoolean()).as("with a retry that is due").isFalse();

        mails.setHighWatermark(-1).getRecordsBuilder().setAvailable(0).setDelayed(2);
        assertThat(end.getAsBoolean()).as("without a leader").isFalse();

        mails.setHighWatermark(5);
        assertThat(end.getAsBoolean()).isTrue();
        assertThat(err.toString(StandardCharsets.UTF_8)).startsWith("note: 2 records are delayed");
    }

    @Test
    void shouldNotMistakeARecordInFlightForOneThatAnotherWorkerHolds() {
        QueuePartitionDescription.Builder mails =
                queue.addPartitionsBuilder().setTopic("mails").setEndOffset(5).setHighWatermark(5);
        mails.getRecordsBuilder().setAcquired(1);
        assertThat(end.getAsBoolean()).isFalse();

        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        mails.getTotalsBuilder().setDeliveries(2);
        assertThat(end.getAsBoolean()).as("after another delivery").isFalse();

        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        assertThat(end.getAsBoolean()).isTrue();
    }

    @Test
    void shouldGiveUpOnlyAfterTheTimeoutWithoutAnyDelivery() {
        QueuePartitionDescription.Builder mails =
                queue.addPartitionsBuilder().setTopic("mails").setHighWatermark(5);
        assertThat(end.getAsBoolean()).isFalse();
        nanos.addAndGet(TIMEOUT.toNanos());
        mails.getTotalsBuilder().setDeliveries(1);
        assertThat(end.getAsBoolean()).isFalse();

        nanos.addAndGet(TIMEOUT.toNanos());

        assertThatThrownBy(end::getAsBoolean)
                .hasMessage(
                        "queue mailers has delivered no record for 1m, although it has not reached the end of mails");
    }
}
