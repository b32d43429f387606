// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SkippedOffsetsTest {
    private final List<String> lines = new ArrayList<>();
    private final List<Runnable> pauses = new ArrayList<>();
    private final SkippedOffsets skipped = new SkippedOffsets(lines::add, pauses::add);

    @Test
    void shouldLogTheFirstBatchAtOnceAndThenOneLinePerReaderAndPause() {
        LongStream.of(0, 3, 6, 20).forEach(first -> skipped.add("a", first, first + 2, "cause"));
        skipped.add("b", 23, 23, "cause");
        assertThat(lines).hasSize(1);

        pauses.remove(0).run();
        pauses.remove(0).run();
        assertThat(pauses).isEmpty();
        skipped.add("a", 30, 31, "cause");

        assertThat(lines)
                .map(line -> line.replace(", whose batches cannot be read: cause", ""))
                .containsExactly(
                        "a: skipped offsets 0 to 2",
                        "a: skipped offsets 3 to 8, 20 to 22",
                        "b: skipped offsets 23 to 23",
                        "a: skipped offsets 30 to 31");
    }

    @Test
    void shouldOmitNoOffsetWhenALineIsFull() {
        LongStream.range(0, 1000).forEach(i -> skipped.add("a", 2 * i, 2 * i, "cause"));
        skipped.flush();

        assertThat(lines).hasSize(3);
        assertThat(String.join("", lines))
                .contains(LongStream.range(0, 1000)
                        .mapToObj(i -> " %d to %<d,".formatted(2 * i))
                        .toList());
    }
}
