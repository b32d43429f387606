// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import static io.varve.queue.state.TestStates.MAILS;
import static io.varve.queue.state.TestStates.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.queue.core.QueuePartition;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueProgressTest {
    private static final QueuePartition FIRST = new QueuePartition(QUEUE, MAILS, 0);
    private static final long ALL = Long.MAX_VALUE;

    private final TestStates states = new TestStates(QueueStates.Limits.DEFAULT, 300 << 10, 256 << 20);

    /** Each character is a record: done (.), available, locked, waiting after a failure, or dead (x, or X with a long reason). */
    private static QueueProgress progress(String records) {
        return QueueProgress.of(source(records, offset -> offset), ALL);
    }

    private static StoredPartition source(String records, IntUnaryOperator delayMillis) {
        SortedMap<Long, QueuePage.Builder> pages = new TreeMap<>();
        for (int offset = 0; offset < records.length(); offset++) {
            var run = StoredRun.newBuilder().setFirst(offset % 1024).setCount(1);
            switch (records.charAt(offset)) {
                case '.' -> {
                    continue;
                }
                case 'l' -> run.setState(StoredState.STORED_STATE_ACQUIRED).setAcquisition(offset);
                case 'w' -> run.setFailures(2).setDueMs(1_800_000_000_000L + delayMillis.applyAsInt(offset));
                case 'x' ->
                    run.setState(StoredState.STORED_STATE_DEAD).setFailures(5).setReason("rejected");
                case 'X' -> run.setState(StoredState.STORED_STATE_DEAD).setReason("r".repeat(190) + offset);
                default -> {}
            }
            pages.computeIfAbsent(offset / 1024L, number -> QueuePage.newBuilder())
                    .addRuns(run);
        }
        SortedMap<Long, QueuePage> built = new TreeMap<>();
        pages.forEach((number, page) -> built.put(number, page.build()));
        QueueHead head = QueueHead.newBuilder().setEndOffset(records.length()).build();
        return new StoredPartition(
                FIRST, head, StateMessages.write(FIRST, head, built).getPagesList());
    }

    private CompletableFuture<?> replace(QueueProgress progress) {
        return states.coordinator.replace(
                QUEUE,
                QueueStart.newBuilder()
                        .setTopicId(Uuids.toBytes(MAILS))
                        .setPartitionCount(2)
                        .setOffset(progress.startOr(0))
                        .setProgress(progress.bytes())
                        .build());
    }

    private StoredPartition stored() {
        return states.get(states.coordinator.describe(QUEUE)).get(0);
    }

    @Test
    void shouldKeepDueTimesFailuresAndDeadRecordsButNoLocks() {
        states.get(replace(progress("w.xla.")));

        assertThat(stored().parsedPages().get(0L).getRunsList())
                .map(run -> run.getFirst() + "+" + run.getCount() + " " + run.getStateValue() + " " + run.getFailures()
                        + " " + run.getDueMs() + run.getReason())
                .containsExactly("0+1 0 2 1800000000000", "2+1 2 5 0rejected", "3+2 0 0 0");
        assertThat(progress("..lal")).isEqualTo(QueueProgress.NONE);
    }

    @Test
    void shouldAgreeWithAModelOfSingleRecords() {
        Random random = new Random(1);
        Supplier<String> draw = () -> ".".repeat(1020)
                + random.ints(8, 0, 7)
                        .mapToObj(i -> "...alwx".substring(i, i + 1))
                        .collect(Collectors.joining()) + "a";
        for (int i = 0; i < 300; i++) {
            String ours = draw.get();
            String theirs = draw.get();
            QueueProgress progress = progress(ours);
            int end = 1020 + random.nextInt(9);

            assertThat(QueueProgress.of(progress.unpack(FIRST), ALL)).as(ours).isEqualTo(progress);
            assertThat(progress.upTo(end)).as(ours).isEqualTo(progress(ours.substring(0, end)));
            assertThat(progress.isAheadOf(progress(theirs), start(theirs)))
                    .as("%s, %s", ours, theirs)
                    .isEqualTo(IntStream.range(start(ours), ours.length())
                            .anyMatch(at -> ours.charAt(at) == '.' && theirs.charAt(at) != '.'));
        }
    }

    private static int start(String records) {
        return (int) records.chars().takeWhile(state -> state == '.').count();
    }

    @Test
    void shouldFinishNoFurtherRecordWhenItIsCutToASize() {
        QueueProgress whole = progress("w.x.".repeat(500));
        for (int bytes : List.of(2, 50, 1_000, whole.bytes().size() - 1)) {
            QueueProgress part = whole.within(bytes);

            assertThat(part.bytes().size()).isLessThanOrEqualTo(bytes);
            assertThat(part.isPartial()).isTrue();
            assertThat(part.isAheadOf(whole, 0)).isFalse();
        }
    }

    @Test
    void shouldFinishNoFurtherRecordWhereverALargeWriteEnds() { // Q24
        QueueProgress large = progress("w.".repeat(10_000));
        states.get(replace(large));

        QueueStates loaded = new QueueStates(QueueStates.Limits.DEFAULT, null, null);
        for (ByteBuffer batch : states.log.batches) {
            for (BatchReader records = BatchReader.of(batch.duplicate(), 1 << 20); records.hasNext(); ) {
                LogRecord record = records.next();
                loaded.load(record.offset(), record.key(), record.value());
                StoredPartition soFar = loaded.describe(QUEUE).answer().get(0);
                assertThat(soFar.head().getEndOffset() == 0
                                || QueueProgress.of(soFar, ALL).equals(large))
                        .isTrue();
            }
        }
        assertThat(QueueProgress.of(stored(), ALL)).isEqualTo(large);
    }

    @Test
    void shouldWriteOnlyChangedPagesAndVoidOlderReceipts() { // Q21
        states.get(replace(progress("w.".repeat(2_000))));
        long epoch = stored().head().getStateEpoch();
        int batches = states.log.batches.size();
        QueueProgress next = progress("..".repeat(512) + "w.".repeat(1_488));
        states.get(replace(next));

        assertThat(states.log.batches.stream()
                        .skip(batches)
                        .mapToInt(ByteBuffer::remaining)
                        .sum())
                .isLessThan(500);
        states.failOver();
        assertThat(QueueProgress.of(stored(), ALL)).isEqualTo(next);
        assertThat(stored().head().getOldestReceiptEpoch()).isGreaterThan(epoch);
    }

    @Test
    void shouldRefuseRunsThatNoQueueCanHave() {
        var run = PackedQueueState.newBuilder()
                .setEndOffset(ALL)
                .addGaps(0)
                .addCounts(1)
                .addFailures(0)
                .addDueDeltasMs(0)
                .build();
        for (var malformed : List.of(
                run.toBuilder().setCounts(0, Integer.MAX_VALUE),
                run.toBuilder().setGaps(0, -1),
                run.toBuilder().setFailures(0, -1),
                run.toBuilder().addGaps(1))) {
            assertThatThrownBy(() -> new QueueProgress(malformed.build().toByteString()).upTo(0))
                    .hasMessageContaining("malformed");
        }
    }

    /** Reads the finished offsets without the packing code. */
    private static BitSet finished(StoredPartition state) {
        BitSet done = new BitSet();
        done.set(0, (int) state.head().getEndOffset());
        state.parsedPages()
                .forEach((number, page) -> page.getRunsList().forEach(run -> {
                    int first = number.intValue() * 1024 + run.getFirst();
                    done.clear(first, first + run.getCount());
                }));
        return done;
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void shouldFinishOnlyFinishedJobsThroughInterruptedAndRepeatedCopies(int seed) { // Q24
        Random random = new Random(seed);
        char[] jobs = "a".repeat(8_000).toCharArray();
        states.get(replace(progress("w")));
        int halfCopied = 0;
        for (int round = 0; round < 40; round++) {
            int from = random.nextInt(jobs.length); // A finished job can return, as after a redrive.
            for (int at = from, to = from + random.nextInt(jobs.length - from); at < to; at += 8) {
                Arrays.fill(jobs, at, Math.min(to, at + random.nextInt(9)), "..alwxXXX".charAt(random.nextInt(9)));
            }
            jobs[random.nextInt(100)] = 'w';
            int end = random.nextBoolean() ? jobs.length : 100 + random.nextInt(jobs.length - 100);
            LongSupplier budget = () -> random.nextInt(4) == 0 ? 30_000 + random.nextInt(400_000) : ALL;
            QueueProgress exported = QueueProgress.of(source(new String(jobs), at -> at), budget.getAsLong())
                    .within(budget.getAsLong());
            QueueProgress copy = exported.upTo(end);
            BitSet model = new BitSet();
            IntStream.range(0, end).filter(at -> jobs[at] == '.').forEach(model::set);

            StoredPartition before = stored();
            states.commits = false;
            var unused = replace(copy);
            states.settle();
            for (int left = random.nextInt(3); left > 0 && !states.log.pending.isEmpty(); left--) {
                states.commitOne();
            }
            states.commits = true;
            states.failOver();
            if (!stored().equals(before)) {
                assertThat(finished(stored()).stream()).as("round %d", round).allMatch(model::get);
                halfCopied += QueueProgress.of(stored(), ALL).equals(copy) ? 0 : 1;
            }

            for (int left = random.nextInt(3); left > 0; left--) {
                states.get(replace(copy));
                int known = exported.isPartial() ? (int) stored().head().getEndOffset() : end;
                assertThat(finished(stored())).as("round %d", round).isEqualTo(model.get(0, known));
                assertThat(QueueProgress.of(stored(), ALL)).isEqualTo(progress(new String(jobs, 0, known)));
            }
        }
        assertThat(halfCopied).isPositive();
    }

    /** The budget is a link's. The guide has these numbers. */
    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"1, 1000001", "86400000, 590000"})
    void shouldCopyAMillionDelayedJobsOrReportThatSomeAreLeftOut(int spreadMillis, int atLeast) {
        Random random = new Random(1);
        StoredPartition source = source("w".repeat(1_000_000) + ".", at -> at + random.nextInt(spreadMillis));
        QueueProgress exported = QueueProgress.of(source, 4 << 20);
        states.get(replace(exported));
        states.failOver();

        assertThat(exported.bytes().size()).isLessThanOrEqualTo(4 << 20);
        assertThat(exported.isPartial()).isEqualTo(atLeast < 1_000_000);
        assertThat(stored().head().getEndOffset()).isGreaterThanOrEqualTo(atLeast);
        assertThat(finished(stored())).isEqualTo(exported.isPartial() ? new BitSet() : finished(source));
        assertThat(QueueProgress.of(stored(), 5 << 20)).isEqualTo(exported.upTo(ALL));
    }
}
