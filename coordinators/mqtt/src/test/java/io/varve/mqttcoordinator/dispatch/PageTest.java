// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.memory.StateMemory;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.coordinator.v1.LogPosition;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.FaultyBatch;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PageTest {
    private static final List<Route> ROUTES = List.of(new Route("#", new UUID(0, 1), true, true, List.of()));

    private final ByteBuffer log = ByteBuffer.allocate(4 << 20);
    private long endOffset;

    @Test
    void shouldEndEarlyWhenCompressedBatchesExpand() {
        for (int i = 0; i < 30; i++) {
            append(1, "a", 900_000, List.of());
        }

        Page page = parse(0);

        assertThat(page.bytes).isLessThan(8 << 20);
        assertThat(page.endOffset).isEqualTo(page.items.size()).isBetween(1L, 29L);
    }

    @Test
    void shouldSplitABatchOfVeryManyRecordsWithoutAGap() {
        append(40_000, "a", 0, List.of());
        List<Long> offsets = new ArrayList<>();

        for (long at = 0; at < endOffset; ) {
            Page page = parse(at);
            assertThat(page.items.size()).isLessThan(20_000);
            page.items.forEach(item -> offsets.add(item.offset));
            at = page.endOffset;
        }

        assertThat(offsets).isEqualTo(LongStream.range(0, 40_000).boxed().toList());
    }

    @ParameterizedTest
    @EnumSource
    void shouldNameTheOffsetsOfAFaultyBatch(FaultyBatch fault) {
        append(1, "a", 1, List.of());
        log.put(fault.bytes().putLong(0, endOffset));
        endOffset += FaultyBatch.OFFSETS;
        append(1, "a", 1, List.of());

        Page page = parse(0);

        assertThat(page.items).map(item -> item.offset).containsExactly(0L, 4L);
        assertThat(page.unreadable)
                .map(batch -> batch.firstOffset() + " to " + batch.lastOffset())
                .containsExactly("1 to 3");
    }

    @Test
    void shouldReadABatchThatExpandsBeyondTheNodesLimitInSeveralPages() {
        append(20, "a", 1_000_000, List.of());
        append(1, "a", 1, List.of());

        Page first = parse(0, 176);
        Page second = parse(first.endOffset, 176);

        assertThat(first.items).hasSize(16);
        assertThat(first.unreadable).isEmpty();
        assertThat(second.items).map(item -> item.offset).startsWith(16L, 17L, 18L, 19L);
        assertThat(second.items
                        .get(0)
                        .message(LogPosition.getDefaultInstance())
                        .getMessage()
                        .getPayload())
                .hasSize(1_000_000);
        assertThat(parse(0, 736).items).hasSize(20);
    }

    @Test
    void shouldDropOnlyTheRecordThatExceedsTheNodesLimit() {
        BatchBuilder batch = new BatchBuilder(BatchCodec.LZ4, 32 << 20);
        batch.tryAppend(7, "a".getBytes(UTF_8), new byte[17 << 20], List.of());
        batch.tryAppend(7, "a".getBytes(UTF_8), new byte[1], List.of());
        log.put(batch.build());
        endOffset = 2;

        Page first = parse(0);

        assertThat(first.invalid).isOne();
        assertThat(first.endOffset).isOne();
        assertThat(parse(1).items).map(item -> item.offset).containsExactly(1L);
    }

    @Test
    void shouldCountRecordsThatNoClientCouldTake() {
        append(1, "a/+", 1, List.of());
        append(1, "a", 1_100_000, List.of());
        append(1, "a", 1, Collections.nCopies(200_000, RecordHeader.of("", "")));
        append(1, "ä", 3, List.of());

        Page page = parse(0);

        assertThat(page.invalid).isEqualTo(3);
        assertThat(page.items).hasSize(1);
        LoggedMessage last = page.items.get(0).message(LogPosition.getDefaultInstance());
        assertThat(last.getPosition().getOffset()).isEqualTo(3);
        assertThat(last.getMessage().getTopic()).isEqualTo("ä");
        assertThat(last.getMessage().getTimestampMs()).isEqualTo(7);
        assertThat(last.getMessage().getPayload()).hasSize(3);
    }

    private void append(int records, String key, int valueBytes, List<RecordHeader> headers) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.GZIP, 32 << 20);
        for (int i = 0; i < records; i++) {
            batch.tryAppend(7, key.getBytes(UTF_8), new byte[valueBytes], headers);
        }
        log.put(batch.build().putLong(0, endOffset));
        endOffset += records;
    }

    private Page parse(long offset) {
        return parse(offset, 176);
    }

    private Page parse(long offset, long stateMib) {
        var memory =
                new MqttMemory(new StateMemory(stateMib << 20), MqttLimits.DEFAULT, CoordinatorMemory.unbounded(), 1);
        return Page.messages(0, offset, ROUTES, MqttView.EMPTY.recordBytes(), memory.expandedBatchBytes())
                .parse(log.duplicate().flip(), endOffset);
    }
}
