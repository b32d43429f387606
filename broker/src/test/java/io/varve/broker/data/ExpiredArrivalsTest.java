// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.ExpiredArrivals.Arrival;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import io.varve.proto.v1.AppendRequest;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** D3. */
@Timeout(60)
class ExpiredArrivalsTest {
    private static final long NOW = 1_767_268_800_000L;
    private static final long SECONDS = NOW / 1000;

    private final AtomicLong nanos = new AtomicLong();
    private List<Ages.Gap> gaps = List.of();
    private final ExpiredArrivals arrivals = new ExpiredArrivals(new LoopClock() {
        @Override
        public long nanoTime() {
            return nanos.get();
        }

        @Override
        public long currentTimeMillis() {
            return NOW;
        }

        @Override
        public Ages ages() {
            return new Ages(NOW, gaps);
        }
    });
    private TestDataPlane node;
    private Caller alice;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new TestDataPlane(directory);
        alice = node.security.user("alice").during("Produce", "meter-7", Caller.DEFAULT_TIMEOUT);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private void store(String topic, Caller caller, long timestamp) {
        arrivals.stored(node.image.get().topic(topic).orElseThrow(), caller, timestamp);
    }

    private List<Arrival> recent() {
        return arrivals.recent(node.image.get());
    }

    private void assertNodeNamesTheClient() {
        assertThat(node.plane.expiredArrivals().recent(node.image.get()))
                .singleElement()
                .extracting(Arrival::sentence)
                .asString()
                .contains("topic orders", "alice", "meter-7", "looks like seconds");
    }

    @Test
    void shouldNotReportABatchThatOnlyAJumpOfAllClocksMakesLookOld() { // K7
        gaps = List.of(new Ages.Gap(NOW / 2, NOW));
        store("orders", alice, NOW / 2);
        assertThat(recent()).isEmpty();

        store("orders", alice, SECONDS);
        assertThat(recent()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"producer", "zstd"})
    void shouldNameTheClientOfABatchInSeconds(String codec) {
        node.configure("compression.type", codec);
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        batch.tryAppend(SECONDS, new byte[1], new byte[1], List.of());
        try (Appender appender = node.plane.appender(alice, RefusedBatches.Path.KAFKA, () -> {})) {
            AppenderTest.append(node, appender, ByteBufUtil.getBytes(Unpooled.wrappedBuffer(batch.build())))
                    .join();
        }
        assertNodeNamesTheClient();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldNameTheClientOfAUnaryAppendWhicheverNodeLeads(int leader) {
        node.leader(leader);
        var request = AppendRequest.newBuilder().setTopic(NAME);
        request.addRecordsBuilder().setValueText("old").setTimestampMs(SECONDS);
        var mixed = request.clone();
        mixed.addRecordsBuilder().setValueText("new");

        node.plane.appends().append(alice, mixed.build()).join();
        assertThat(node.plane.expiredArrivals().recent(node.image.get())).isEmpty();
        node.plane.appends().append(alice, request.build()).join();
        assertNodeNamesTheClient();
    }

    @Test
    void shouldReportOnlyWhatIsBeyondTheRetentionAndAMinute() {
        node.configure("retention.ms", "1000");
        store(NAME, alice, NOW - 60_000);
        store(NAME, alice, -1);
        store(NAME, Caller.cluster(), SECONDS);
        assertThat(recent()).isEmpty();

        store(NAME, alice, NOW - 60_001);
        assertThat(recent()).singleElement().returns(false, Arrival::looksLikeSeconds);
    }

    @ParameterizedTest
    @CsvSource({"message.timestamp.type, LogAppendTime", "retention.ms, -1", "cleanup.policy, compact"})
    void shouldEndWhenTheTopicKeepsSuchRecords(String config, String value) {
        store(NAME, alice, SECONDS);
        node.configure(config, value);
        assertThat(recent()).isEmpty();
    }

    @Test
    void shouldRememberFewTopicsAndForgetThem() {
        for (int i = 0; i < 2 * ExpiredArrivals.TOPICS_MAX; i++) {
            node.image.topic("t" + i);
            store("t" + i, alice, SECONDS);
        }
        assertThat(recent()).hasSize(ExpiredArrivals.TOPICS_MAX);

        nanos.set(ExpiredArrivals.REMEMBERED.toNanos() - 1);
        store("t0", alice, SECONDS);
        nanos.incrementAndGet();
        assertThat(recent()).extracting(Arrival::topic).containsExactly("t0");
    }
}
