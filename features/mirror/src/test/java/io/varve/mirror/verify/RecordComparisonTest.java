// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mirror.api.Fetched.Aborted;
import io.varve.mirror.fetch.core.TestLog;
import io.varve.mirror.verify.CommittedBatches.Read;
import io.varve.record.BatchFilter;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordComparisonTest {
    private static Read read(TestLog log, Aborted... aborted) {
        return new Read(log.batches(), List.of(aborted));
    }

    private static RecordComparison compare(Read mirror, Read source, boolean isCompacted, long from, long end) {
        var comparison = new RecordComparison(offset -> mirror, offset -> source, isCompacted, from, end, 34 << 20);
        while (!comparison.isFinished()) {
            assertThat(comparison.step()).isTrue();
        }
        return comparison;
    }

    private static TestLog transactions(long producerId) {
        return new TestLog()
                .writeInTransaction(producerId, "a")
                .write("b")
                .endTransaction(producerId, false)
                .writeInTransaction(producerId, "c", "d")
                .endTransaction(producerId, true);
    }

    @Test
    void shouldCountOnlyCommittedRecordsWhateverTheirProducerIds() {
        var result = compare(
                read(transactions(5), new Aborted(5, 0)), read(transactions(6), new Aborted(6, 0)), false, 0, 6);

        assertThat(result.difference()).isNull();
        assertThat(result.equalRecords()).isEqualTo(3);
    }

    @Test
    void shouldFindAnotherOutcomeAlsoInACompactedTopic() {
        var result = compare(read(transactions(5), new Aborted(5, 0)), read(transactions(5)), true, 0, 6);

        assertThat(result.difference())
                .isEqualTo("has an aborted record at offset 0, where the source has a committed one");
    }

    @Test
    void shouldNameTheFirstRecordThatDiffers() {
        var result =
                compare(read(new TestLog().write("a", "b", "c")), read(new TestLog().write("a", "x", "y")), true, 0, 3);

        assertThat(result.difference()).isEqualTo("has another record than the source at offset 1");
    }

    @Test
    void shouldCompareOnlyTheRangeWhateverTheBatchBoundaries() {
        var result = compare(
                read(new TestLog().write("x", "b", "c").write("d", "x")),
                read(new TestLog().write("y", "b").write("c", "d", "y")),
                false,
                1,
                4);

        assertThat(result.difference()).isNull();
        assertThat(result.equalRecords()).isEqualTo(3);
    }

    @Test
    void shouldExcuseAMissingRecordOnlyInACompactedTopic() {
        TestLog whole = new TestLog().write("a").write("b");
        TestLog thinned = new TestLog().write("a").write("b");
        thinned.batches().set(0, BatchFilter.empty(0, 1, 0, -1));

        assertThat(compare(read(thinned), read(whole), false, 0, 2).difference())
                .isEqualTo("lacks the source's record at offset 0");
        assertThat(compare(read(whole), read(thinned), false, 0, 2).difference())
                .isEqualTo("has a record at offset 0, where the source has none");
        var compacted = compare(read(thinned), read(whole), true, 0, 2);
        assertThat(compacted.difference()).isNull();
        assertThat(compacted.compactedRecords()).isEqualTo(1);
    }

    @Test
    void shouldCompareRecordsThatExpandUpToTheNodesBatchLimit() {
        var result =
                compare(read(new TestLog().writeMebibytes(33)), read(new TestLog().writeMebibytes(1)), false, 0, 1);

        assertThat(result.difference()).isNull();
        assertThat(result.equalRecords()).isOne();
    }

    @Test
    void shouldStayAtAnOffsetThatASideDoesNotServe() {
        var comparison =
                new RecordComparison(offset -> read(new TestLog().write("a")), offset -> Read.NOTHING, false, 0, 1, 1);

        assertThat(comparison.step()).isFalse();
        assertThat(comparison.isFinished()).isFalse();
    }
}
