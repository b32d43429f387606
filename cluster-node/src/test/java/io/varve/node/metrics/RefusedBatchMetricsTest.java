// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.varve.broker.data.RefusedBatches.Path;
import io.varve.broker.data.RefusedBatches.Sender;
import io.varve.node.health.RecentRefusals;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RefusedBatchMetricsTest {
    private static final Sender BILLING = new Sender(Path.KAFKA, "billing", "10.0.0.1");

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final AtomicLong nanos = new AtomicLong(-5);
    private final List<String> lines = new ArrayList<>();
    private final RecentRefusals recent = new RecentRefusals(1, nanos::get, lines::add);
    private final RefusedBatchMetrics refusals = new RefusedBatchMetrics(registry, recent, nanos::get, lines::add);

    @Test
    void shouldCountEveryRefusalAndLogOnePerReasonAndInterval() {
        for (int i = 0; i < 1000; i++) {
            refusals.refused(BILLING, "INVALID_RECORD", "no records");
        }
        refusals.refused(BILLING, "DISK_FULL", "the disk is full");
        nanos.addAndGet(RefusedBatchMetrics.LOG_INTERVAL_NANOS);
        refusals.refused(BILLING, "INVALID_RECORD", "no records");

        assertThat(count("INVALID_RECORD")).isEqualTo(1001);
        assertThat(count("DISK_FULL")).isOne();
        String start = "refused a batch of client \"billing\" at 10.0.0.1 (kafka) with ";
        assertThat(lines)
                .containsExactly(
                        start + "INVALID_RECORD: no records",
                        start + "DISK_FULL: the disk is full",
                        start + "INVALID_RECORD: no records; 999 more since the last such message");
    }

    @Test
    void shouldKeepAClientsTextFromForgingLogLines() {
        String forged = "a\" at 1.2.3.4\r\nERROR forged \u001b[2J\u2028\u202e%s{}" + "x".repeat(30_000);

        refusals.refused(new Sender(Path.KAFKA, forged, "10.0.0.1"), "INVALID_RECORD", "topic " + forged);

        assertThat(lines)
                .singleElement()
                .asString()
                .matches("[ -~]+")
                .hasSizeLessThan(1000)
                .contains("client \"a\\\" at 1.2.3.4");
    }

    @Test
    void shouldNotCountABatchThatMayBeInTheLog() {
        refusals.failed(
                BILLING,
                Error.newBuilder()
                        .setReason(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT)
                        .setOutcome(Outcome.OUTCOME_INDETERMINATE)
                        .build());

        assertThat(registry.find("varve.batches.refused").counters()).allMatch(counter -> counter.count() == 0);
        assertThat(lines).isEmpty();
    }

    private double count(String reason) {
        return registry.get("varve.batches.refused")
                .tags("path", "kafka", "reason", reason)
                .counter()
                .count();
    }
}
