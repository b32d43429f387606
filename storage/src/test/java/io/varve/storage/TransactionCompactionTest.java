// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.CompactionRequest.KEY_MAP_BYTES_MIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.loop.Ages;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransactionCompactionTest {
    private static final long PLAIN = -1;
    private static final boolean COMMIT = true;
    private static final boolean ABORT = false;

    private TransactionalLog replica;

    @BeforeEach
    void create() throws Exception {
        replica = new TransactionalLog();
    }

    @AfterEach
    void allChunksAreReleased() {
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldRemoveAbortedRecordsWhichHideNoCommittedValue() throws Exception {
        replica.send(1, "a=kept", "b=kept");
        replica.send(2, "a=aborted", "b", "c=aborted");
        replica.end(1, COMMIT);
        replica.end(2, ABORT);
        replica.send(2, "d=kept");
        replica.end(2, COMMIT);

        CompactionReport report = replica.compact(5000).orElseThrow();

        assertThat(replica.records()).containsExactly("0 a=kept", "1 b=kept", "7 d=kept");
        assertThat(report.keys()).isEqualTo(3);
        assertThat(report.records().removed()).isEqualTo(3);
        assertThat(replica.log.compactedEndOffset()).isEqualTo(9);
        assertThat(replica.log.tombstoneHorizon()).isZero();
    }

    @Test
    void shouldStopAtAnOpenTransaction() throws Exception {
        replica.send(PLAIN, "a=1", "a=2");
        replica.send(1, "a=open");
        replica.send(PLAIN, "a=3");

        assertThat(replica.compact(new CompactionRequest(Ages.at(5000), 4, 2, id -> true, KEY_MAP_BYTES_MIN)))
                .isEmpty();
        assertThat(replica.compact(5000).orElseThrow().compactedTo()).isEqualTo(2);
        assertThat(replica.records()).containsExactly("1 a=2", "2 a=open", "3 a=3");

        replica.end(1, ABORT);
        replica.compact(5000);
        assertThat(replica.records()).containsExactly("3 a=3");
    }

    @Test
    void shouldIgnoreAMarkerAboveTheHighWatermark() throws Exception {
        replica.send(PLAIN, "a=1");
        replica.send(1, "a=2");
        replica.log.roll().join();
        replica.end(1, COMMIT);

        replica.compact(new CompactionRequest(Ages.at(5000), 2, KEY_MAP_BYTES_MIN));

        assertThat(replica.records()).containsExactly("0 a=1", "1 a=2");
    }

    @Test
    void shouldUseAMarkerBeyondTheSegmentsThatItCompacts() throws Exception {
        replica.send(PLAIN, "a=1");
        replica.send(1, "a=aborted");
        replica.log.roll().join();
        replica.send(2, "b=open");
        replica.end(1, ABORT);

        replica.compact(new CompactionRequest(Ages.at(5000), 4, 2, id -> true, KEY_MAP_BYTES_MIN));

        assertThat(replica.records()).containsExactly("0 a=1", "2 b=open");
    }

    @Test
    void shouldRemoveAMarkerOneRetentionAfterItsLastRecordAndRaiseTheHorizon() throws Exception {
        replica.send(1, "a=1");
        replica.end(1, COMMIT);
        replica.compact(5000);
        replica.send(PLAIN, "b=1");
        replica.compact(50_000);
        assertThat(replica.markerOffsets()).as("its record is left").containsExactly(1L);

        replica.send(PLAIN, "a=2");
        replica.compact(60_000);
        replica.send(PLAIN, "b=2");
        replica.compact(60_999);
        assertThat(replica.markerOffsets()).containsExactly(1L);
        assertThat(replica.log.tombstoneHorizon()).isZero();
        assertThat(replica.compact(60_999)).isEmpty();

        assertThat(replica.compact(61_000))
                .as("a pass is due for the marker alone")
                .isPresent();
        assertThat(replica.markerOffsets()).isEmpty();
        assertThat(replica.compact(99_000)).isEmpty();
        replica.reopen();
        assertThat(replica.log.tombstoneHorizon()).isEqualTo(2);
    }

    @Test
    void shouldRemoveTombstonesAndMarkersByTheirAgeAfterAllClocksJump() throws Exception { // K7
        replica.send(1, "a=1");
        replica.end(1, COMMIT);
        Keyed.append(replica.log, 1, BatchCodec.NONE, -1, -1, new Keyed(2, "a", null, 100));
        replica.compact(5000);
        replica.send(PLAIN, "b=1");
        List<Ages.Gap> jump = List.of(new Ages.Gap(5500, 90_000));
        long end = replica.log.writtenEndOffset();
        LongFunction<CompactionRequest> at = now -> new CompactionRequest(
                new Ages(now, jump), end, end, producer -> false, CompactionRequest.KEY_MAP_BYTES_MIN);

        assertThat(replica.compact(at.apply(90_499))).isPresent();
        assertThat(replica.records()).containsExactly("2 a=null", "3 b=1");
        assertThat(replica.markerOffsets()).containsExactly(1L);
        assertThat(replica.compact(at.apply(90_499))).isEmpty();

        replica.compact(at.apply(90_500));
        assertThat(replica.records()).containsExactly("3 b=1");
        assertThat(replica.markerOffsets()).isEmpty();
    }

    @Test
    void shouldNotTrustTheLeadersDeleteHorizonForRecordsThatItStillHas() throws Exception {
        replica.send(1, "a=1");
        replica.append(TransactionMarker.withDeleteHorizon(
                new TransactionMarker(1, (short) 0, COMMIT, 1).encode(200), 0, 300));
        replica.compact(5000);
        replica.send(PLAIN, "a=2");

        replica.compact(6000);

        assertThat(replica.records()).containsExactly("2 a=2");
        assertThat(replica.markerOffsets()).containsExactly(1L);
        assertThat(replica.compact(6999)).isEmpty();
    }

    @Test
    void shouldKeepTheLastBatchAndMarkerOnlyOfKnownProducers() throws Exception {
        for (long producerId : List.of(1L, 1L, 2L, 3L)) {
            replica.send(producerId, "a=aborted");
            replica.end(producerId, ABORT);
        }

        replica.compact(5000, 1L);
        replica.compact(6000, 1L);

        List<String> batches = new ArrayList<>();
        replica.log.replayBatches(
                0,
                (b, at) -> batches.add("%d: producer %d, %d records"
                        .formatted(
                                BatchHeader.baseOffset(b, at),
                                BatchHeader.producerId(b, at),
                                BatchHeader.recordCount(b, at))));
        assertThat(batches)
                .containsExactly(
                        "0: producer -1, 0 records",
                        "2: producer 1, 0 records",
                        "3: producer 1, 1 records",
                        "4: producer -1, 0 records");
        assertThat(replica.compact(9000, 1L)).isEmpty();
    }

    @Test
    void shouldCoverMoreAbortedTransactionsThanFitInSeveralPasses() throws Exception {
        replica.send(PLAIN, "a=1");
        replica.send(1000, "a=aborted last");
        for (long producerId = 0; producerId < 300; producerId++) {
            replica.send(producerId, "a=aborted");
            replica.end(producerId, ABORT);
        }
        replica.end(1000, ABORT);

        assertThat(replica.compact(5000).orElseThrow().complete()).isFalse();
        assertThat(replica.compact(5000).orElseThrow().complete()).isFalse();
        assertThat(replica.compact(5000).orElseThrow().complete()).isTrue();

        assertThat(replica.records()).containsExactly("0 a=1");
    }

    @Test
    void shouldNeverTakeTheNextMarkerForADamagedOne() throws Exception {
        for (int bit = 0; bit < 8 * TransactionMarker.SIZE_BYTES; bit += 5) {
            TransactionalLog damaged = new TransactionalLog();
            damaged.send(PLAIN, "a=1");
            damaged.send(1, "a=aborted");
            damaged.log.roll().join();
            damaged.end(1, ABORT);
            damaged.send(1, "b=1");
            damaged.end(1, COMMIT);
            damaged.files.flipBit(Directories.FOLDER.resolve("%020d.log".formatted(2)), bit);

            try {
                damaged.compact(new CompactionRequest(Ages.at(5000), 5, 2, id -> true, KEY_MAP_BYTES_MIN));
            } catch (LogException e) {
                assertThat(e.kind()).isEqualTo(LogException.Kind.DAMAGED);
            }

            assertThat(damaged.log.compactedEndOffset()).as("bit %d", bit).isLessThan(2);
        }
    }

    @Test
    void shouldNotTakeAnAbortedRecordForCommittedBehindADamagedHeader() throws Exception {
        String large = "x".repeat(700); // Each of these fills a segment.
        replica.send(PLAIN, "a=1", "b=" + large);
        replica.log.roll().join();
        replica.send(PLAIN, "c=" + large);
        replica.compact(5000);
        replica.send(1, "a=aborted");
        replica.end(1, ABORT);
        Path second = Directories.FOLDER.resolve("%020d.log".formatted(2));
        replica.files.flipBit(second, 8L * BatchHeader.MAGIC_AT);

        try {
            replica.compact(6000);
        } catch (LogException e) {
            assertThat(e.kind()).isEqualTo(LogException.Kind.DAMAGED);
        }

        replica.files.flipBit(second, 8L * BatchHeader.MAGIC_AT);
        assertThat(replica.records()).contains("0 a=1");
    }

    @Test
    void shouldPassTheCheckAfterCompactionUnlessItsProgressIsDamaged() throws Exception {
        replica.send(1, "a=aborted");
        replica.end(1, ABORT);
        replica.compact(5000);
        assertThat(StorageCheck.of(replica.files, Directories.FOLDER).findings())
                .isEmpty();

        replica.files.flipBit(Directories.FOLDER.resolve("compaction"), 200);

        assertThat(StorageCheck.of(replica.files, Directories.FOLDER).findings())
                .extracting(StorageCheck.Finding::severity)
                .containsExactly(StorageCheck.Severity.REBUILT);
    }

    @Test
    void shouldFailAReplayAtAMarkerWhoseOutcomeIsDamaged() throws Exception {
        replica.end(1, ABORT);
        replica.files.flipBit(Directories.FOLDER.resolve("%020d.log".formatted(0)), 8L * (BatchHeader.SIZE_BYTES + 8));

        assertThatThrownBy(replica::markerOffsets)
                .isInstanceOf(LogException.class)
                .hasMessageContaining("BAD_CRC");
    }

    @Test
    void shouldReplayMarkersWholeAcrossBlocks() throws Exception {
        replica.log.configure(LogSettings.DEFAULT);
        for (int i = 0; i < 1000; i++) {
            replica.end(i, i % 2 == 0);
        }

        assertThat(replica.markerOffsets()).hasSize(1000);
    }

    @Test
    void shouldGiveTheSameCommittedValuesOnReplicasThatCompactAtDifferentTimes() throws Exception {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            List<TransactionalLog> replicas =
                    List.of(new TransactionalLog(), new TransactionalLog(), new TransactionalLog());
            TransactionalLog neverCompacted = replicas.get(0);
            for (int step = 0; step < 120; step++) {
                long producerId = random.nextInt(4) - 1;
                String[] records = {
                    "k" + random.nextInt(12) + (random.nextInt(5) == 0 ? "" : "=" + step),
                    "k" + random.nextInt(12) + "=" + step
                };
                int action = producerId == PLAIN ? 0 : random.nextInt(4);
                for (TransactionalLog each : replicas) {
                    if (action < 2) {
                        each.send(producerId, records);
                    } else {
                        each.end(producerId, action == 2);
                    }
                }
                if (random.nextInt(6) == 0) {
                    TransactionalLog one = replicas.get(1 + random.nextInt(2));
                    one.compact(step * 100L, 0L);
                    assertThat(one.committedValues())
                            .as("seed %d, step %d", seed, step)
                            .isEqualTo(neverCompacted.committedValues());
                }
            }
            assertThat(replicas.get(1).markerOffsets().size())
                    .as("seed %d", seed)
                    .isLessThan(neverCompacted.markerOffsets().size());
        }
    }
}
