// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader accepts a batch of 700 KB whose records take more than 64 MiB. */
@Tag("slow")
class FarExpandingBatchTest extends GroupFixture {
    private static final int RECORDS = 70;
    private static final List<Long> OFFSETS =
            LongStream.range(0, RECORDS).boxed().toList();

    private final List<Long> seen = new ArrayList<>();

    FarExpandingBatchTest() {
        super(1);
    }

    @BeforeEach
    void store() {
        var builder = new BatchBuilder(BatchCodec.ZSTD, Integer.MAX_VALUE, RECORDS << 20);
        var random = new Random(1);
        byte[] noise = new byte[10_000];
        for (int i = 0; i < RECORDS; i++) {
            random.nextBytes(noise);
            builder.tryAppend(1, (byte[]) null, Arrays.copyOf(noise, 1_000_000), List.of());
        }
        ByteBuffer batch = builder.build();
        synchronized (cluster) {
            cluster.topic("t").log(0).addRaw(Arrays.copyOf(batch.array(), batch.limit()));
        }
    }

    @Test
    void shouldGiveAConsumerEveryRecord() {
        try (var consumer = client.consumer(Serde.bytes(), Serde.bytes())
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(T0));
            for (int polls = 0; polls < RECORDS && seen.size() < RECORDS; polls++) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> seen.add(record.offset()));
            }
        }

        assertThat(seen).isEqualTo(OFFSETS);
    }

    @Test
    void shouldGiveAWorkerEveryRecord() {
        try (var worker = client.queueConsumer(Serde.bytes(), Serde.bytes())
                .group("q")
                .topics("t")
                .build()) {
            for (int polls = 0; polls < RECORDS && seen.size() < RECORDS; polls++) {
                worker.receive(RECORDS, Duration.ofSeconds(1)).forEach(job -> {
                    seen.add(job.record().offset());
                    job.ack().join();
                });
            }
        }

        assertThat(seen).isEqualTo(OFFSETS);
    }
}
