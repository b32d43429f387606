// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the client's readers with the real group coordinator. {@code -Dreader.seeds} and {@code -Dreader.from} choose the seeds. */
class ReaderSimulationTest {
    @Test
    void shouldSkipNoRecord() {
        run(LongStream.range(0, 6));
    }

    @Test
    @Tag("slow")
    void shouldSkipNoRecordOfAQuietPartition() {
        run(LongStream.range(100, 130));
    }

    @Test
    @Tag("slow")
    void shouldSkipNoRecordOfAnAddedPartition() {
        run(LongStream.range(200, 215));
    }

    @Test
    @Tag("slow")
    void shouldTransformTheRecordsOfARecreatedTopicOnce() {
        run(LongStream.range(100, 130).map(number -> 3 * number + ReaderRun.Kind.TRANSFORM.ordinal()));
    }

    @Test
    @Tag("release")
    void shouldSkipNoRecordInManySeeds() {
        long from = Long.getLong("reader.from", 1_000);
        run(LongStream.range(from, from + Long.getLong("reader.seeds", 2_000)));
    }

    private static void run(LongStream seeds) {
        Map<String, Long> counts = new TreeMap<>();
        Map<Long, String> failed = new TreeMap<>();
        seeds.forEach(seed -> {
            try {
                new ReaderRun(seed, counts).run();
            } catch (AssertionError | RuntimeException e) {
                failed.put(seed, e instanceof AssertionError ? e.getMessage() : e + " at " + e.getStackTrace()[0]);
            }
        });
        System.out.println(counts);
        assertThat(failed).as("the failed seeds").isEmpty();
        assertThat(counts.getOrDefault("records exempted", 0L)).isLessThan(counts.get("records processed") / 100);
    }
}
