// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierSettings;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.SequenceVerdict;
import io.varve.storage.AbortedRange;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClaimTest extends TieringFixture {
    private final FakeLog first = new FakeLog(0, 1).append(8, 1);

    @Test
    void shouldContinueThePreviousLeadersManifestAndFenceThatLeader() {
        RemoteLog deposed = lead(first);
        FakeLog second = first.successor(8).append(2, 1);
        RemoteLog remote = lead(second);
        first.append(9, 1);

        pass(TICK_MILLIS * 3);
        assertThat(deposed.status().isClaimed()).isFalse();
        assertThat(deposed.status().conflict()).isEmpty();
        pass(3 * INTERVAL_MILLIS);

        assertThat(deposed.status().conflict()).contains("has leader epoch 2, but this leader has 1");
        assertThat(remote.status().epochs()).isEqualTo(second.epochs());
        assertThat(remoteBatches()).isEqualTo(second.batches);
    }

    @Test
    void shouldReportNothingAsKnownUntilTheStoreAnswers() {
        store.failWith(OUTAGE);
        RemoteLog remote = lead(new FakeLog(0, 1));
        assertThat(remote.status().isKnown()).isFalse();
        assertThat(remote.status().storeError()).isEqualTo("the store is down");

        store.failWith(null);
        pass(INTERVAL_MILLIS);

        assertThat(remote.status()).isEqualTo(new RemoteLog.Status(0, 0, 0, List.of(), true, "", ""));
    }

    @Test
    void shouldFenceItsOwnLateWriteAndKeepOneThatArrivedInTime() {
        RemoteLog remote = lead(first);
        store.delaysNextManifest = true;
        first.append(4, 1);
        pass(INTERVAL_MILLIS);
        assertThat(store.lateWrite.get()).isCompletedExceptionally();

        store.delaysNextManifest = true;
        first.append(4, 1);
        pass(TICK_MILLIS);
        assertThat(remote.status().endOffset()).isEqualTo(12);
        assertThat(store.lateWrite.get()).isCompleted();
        pass(INTERVAL_MILLIS);

        assertThat(remote.status().endOffset()).isEqualTo(16);
        assertThat(remoteBatches()).isEqualTo(first.batches);
    }

    @Test
    void shouldChangeNothingIfTheLogIsShorterOrDiffers() {
        uploaded(first);
        FakeLog otherBatch = first.successor(7);
        otherBatch.add(FakeLog.batch(1, -1));
        BatchHeader.assign(otherBatch.batches.get(7), 0, 7, 1);

        assertConflict(first.successor(5), "end at offset 8, but the local ones already at 5");
        assertConflict(first.successor(5).append(9, 1), "offset 5 has leader epoch 1 in the remote store, but 2");
        assertConflict(otherBatch, "different batches before offset 8");
    }

    @Test
    void shouldEndAConflictAboutAGapOnlyByATrimPastIt() {
        FakeLog second = uploaded(first).successor(8).append(8, 1);
        second.start = 12;
        assertConflict(second, "end at offset 8, but the local ones start at 12");
        RemoteLog remote = lead(second);

        CompletableFuture<Void> tooLow = remote.trim(10);
        loop.runUntilIdle();
        assertThat(tooLow).isCompletedExceptionally();
        CompletableFuture<Void> past = remote.trim(12);
        loop.runUntilIdle();

        assertThat(past).isCompleted();
        assertThat(remote.status().conflict()).isEmpty();
        assertThat(remoteBatches()).isEqualTo(second.batches.subList(12, 16));
        assertThat(storedKeys()).isEqualTo(listedKeys());
    }

    @Test
    void shouldNotReplaceAMissingOrCorruptManifestAndContinueWhenItIsRepaired() {
        uploaded(first);
        byte[] intact = store.objects().remove(MANIFEST);
        assertConflict(first.successor(8), "is missing from the remote store");
        store.objects().put(MANIFEST, new byte[40]);
        assertConflict(first.successor(8), "is corrupt");
        RemoteLog remote = open(first.successor(2), true);
        pass(3 * INTERVAL_MILLIS);
        assertThat(remote.reconcile()).isNotDone();

        store.objects().put(MANIFEST, intact);
        pass(INTERVAL_MILLIS);

        assertThat(remote.reconcile()).isCompletedWithValue(8L);
        assertThat(remote.status().conflict()).isEmpty();
    }

    @Test
    void shouldNotTakeAnEmptiedPrefixForANewOneAfterAFailover() {
        uploaded(first);
        store.objects().clear();
        FakeLog next = first.successor(8);
        next.start = 8;
        next.tiering = new TierSettings(0, true, 1, 1, false);
        assertConflict(next, "is missing from the remote store");
        assertThat(store.objects()).isEmpty();
    }

    @Test
    void shouldNoticeAnEmptiedPrefixOfATopicThatWasTieredLate() {
        first.start = 2;
        FakeLog next = uploaded(first).successor(8);
        store.objects().keySet().removeIf(key -> Keys.parseTopic(key) != null);
        next.start = 8;

        assertConflict(next, "is missing from the remote store");
    }

    @Test
    void shouldRecognizeRetriesAfterAResetEvenOfBatchesThatWereNeverUploaded() {
        first.appendIdempotent(5, 0);
        first.appendIdempotent(6, 0);
        first.start = 9;

        ProducerStates states = producersAfterReset(uploaded(first).successor(9));

        assertThat(states.check(5, (short) 0, 0, 1)).isEqualTo(new SequenceVerdict.Duplicate(8, 9));
        assertThat(states.check(6, (short) 0, 0, 1)).isEqualTo(new SequenceVerdict.Duplicate(9, 10));
    }

    @Test
    void shouldRepeatAResetThatDidNotStoreItsProducers() {
        first.appendIdempotent(5, 0);
        FakeLog next = uploaded(first).successor(9);
        next.start = 9;
        next.knowsProducers = false;

        assertThat(producersAfterReset(next).producerIds()).containsExactly(5);
    }

    @Test
    void shouldDistrustProducersThatAnOlderReleaseOrARestoreHasCarriedOver() {
        first.appendIdempotent(5, 0);
        uploaded(first);
        byte[] carried = Formats.encode(manifest().toBuilder().setSequence(100).build());

        store.objects().put(MANIFEST, carried);
        assertThat(producersAfterReset(first.successor(3)).size()).isZero();

        store.objects().put(MANIFEST, carried);
        assertThat(producersAfterReset(uploaded(first.successor(9)).successor(3))
                        .producerIds())
                .as("a complete log repairs it")
                .containsExactly(5);
    }

    @Test
    void shouldStoreOnlyTheNewestProducers() {
        for (int id = 0; id < 5000; id++) {
            first.appendIdempotent(id, 0);
        }
        first.start = first.endOffset() - 4;

        ProducerStates states = producersAfterReset(uploaded(first).successor(first.start));

        assertThat(manifest().getProducers().size()).isLessThanOrEqualTo(StoredProducers.BYTES_MAX);
        assertThat(states.highestEvictedId()).isEqualTo(4999 - states.size());
    }

    @Test
    void shouldKeepTheTransactionsOfAMirrorOpenAcrossAReset() {
        first.mode = WriteMode.MIRROR;
        uploadSpanningTransactions();

        assertThat(producersAfterReset(first.successor(3)).openTransactions()).hasSize(2);
    }

    private ProducerStates producersAfterReset(FakeLog log) {
        return ProducerStates.decode(
                Objects.requireNonNull(open(withoutLease(log), true).takeProducers()));
    }

    @Test
    void shouldStopLocalRetentionWhileItReplacesAMissingManifest() { // O6
        assertThat(listingAnEmptiedPrefix().status().isClaimed()).isFalse();
    }

    @Test
    void shouldNotReplaceAMissingManifestIfTheLocalStartMovesDuringTheClaim() { // O4
        RemoteLog remote = listingAnEmptiedPrefix();

        first.start = 8;
        store.resume();
        pass(INTERVAL_MILLIS);

        assertThat(store.objects()).doesNotContainKey(MANIFEST);
        assertThat(remote.status().conflict()).contains("is missing");
    }

    /** Returns a leader whose claim has found no manifest, and waits for the listing. */
    private RemoteLog listingAnEmptiedPrefix() {
        RemoteLog remote = lead(first);
        store.objects().clear();
        store.hold();
        first.append(4, 1);
        for (int read = 0; read < 2; read++) { // The upload reads the manifest, and then the claim does.
            pass(INTERVAL_MILLIS);
            assertThat(store.runOne()).isTrue();
            loop.runUntilIdle();
        }
        return remote;
    }

    @Test
    void shouldReportThatTheOnlyCopyOfRecordsHasVanished() {
        RemoteLog remote = lead(first);
        first.start = 8;
        store.objects().clear();
        first.append(4, 1);

        pass(INTERVAL_MILLIS);

        assertThat(remote.status().conflict()).contains("is missing");
        assertThat(store.objects()).isEmpty();
    }

    @Test
    void shouldEndSpanningTransactionsWithTheirOutcomesAfterAnUncleanElection() {
        uploadSpanningTransactions();
        store.failWith(OUTAGE);
        RemoteLog remote = open(withoutLease(first.successor(3)), true);
        pass(INTERVAL_MILLIS);
        assertThat(remote.reconcile()).isNotDone();

        store.failWith(null);
        pass(INTERVAL_MILLIS);

        assertThat(remote.reconcile()).isCompletedWithValue(12L);
        List<ByteBuffer> batches = remoteBatches();
        assertThat(batches.subList(0, 10)).isEqualTo(first.batches.subList(0, 10));
        assertThat(batches.subList(10, 12))
                .extracting(batch -> TransactionMarker.decode(batch, 0))
                .containsExactly(
                        new TransactionMarker(11, (short) 3, true, 0), new TransactionMarker(12, (short) 3, false, 0));
        RemoteLog.Block markers = remote.read(11, false).join();
        assertThat(markers.aborted()).containsExactly(new AbortedRange(12, 9, 11));
        markers.release();
        assertThat(manifest().getSpanningList()).isEmpty();
    }

    @Test
    void shouldNotAdviseATrimThatAMirrorRefuses() {
        first.mode = WriteMode.MIRROR;
        FakeLog next = uploaded(first).successor(8).append(4, 1);
        next.start = 10;

        RemoteLog remote = lead(next);

        assertThat(remote.status().conflict())
                .contains("resume the mirror if it is paused, promote it and delete the records below offset 10");
    }

    @Test
    void shouldLeaveTheMarkersOfAMirrorToItsSource() {
        first.mode = WriteMode.MIRROR;
        uploadSpanningTransactions();

        assertThat(open(withoutLease(first.successor(3)), true).reconcile()).isCompletedWithValue(10L);
        assertThat(manifest().getSpanningCount()).isEqualTo(2);
    }

    @Test
    void shouldKeepALogThatHasAllRemoteRecordsAfterAnUncleanElection() {
        assertThat(open(uploaded(first).successor(8), true).reconcile()).isCompletedWithValue(RemoteLog.NO_RESET);
    }

    @Test
    void shouldPreserveTheBackupOfACompactedLogThatLostRecords() {
        RemoteLog remote = open(uploaded(first.compacted()).successor(3), true);

        assertThat(remote.reconcile()).isCompletedWithValue(RemoteLog.NO_RESET);
        assertThat(remote.status().conflict()).contains("restore the backup under another name");
        assertThat(remoteBatches()).isEqualTo(first.batches);
    }

    @Test
    void shouldTakeOverWhenAnUncleanElectionHasLostOnlyAMarker() {
        uploadSpanningTransactions();
        RemoteLog complete = open(withoutLease(first.successor(12)), true);
        assertThat(complete.reconcile()).isCompletedWithValue(RemoteLog.NO_RESET);
        complete.close();

        assertThat(open(withoutLease(first.successor(11).successor(11)), true).reconcile())
                .isCompletedWithValue(12L);
    }

    @Test
    void shouldDeleteNothingWhenAnEmptyOldVersionOfTheManifestReturns() {
        FakeLog log = new FakeLog(0, 1);
        RemoteLog remote = lead(log);
        byte[] empty = store.objects().get(MANIFEST);
        log.append(8, 1000);
        pass(TICK_MILLIS);
        List<String> objects = storedKeys();
        log.start = 8;
        store.objects().put(MANIFEST, empty);
        log.append(4, 1000);
        pass(INTERVAL_MILLIS);
        assertThat(remote.status().conflict()).contains("end at offset 0, but the local ones start at 8");
        remote.close();

        for (long retentionMillis : new long[] {-1, 5000}) {
            FakeLog next = log.successor(12);
            next.settings = next.settings.withRetention(-1, retentionMillis);
            RemoteLog successor = lead(next);
            successor.expire(Ages.at(5500), 0);
            pass(INTERVAL_MILLIS);
            assertThat(successor.status().conflict()).contains("end at offset 0");
            successor.close();
        }
        assertThat(storedKeys()).isEqualTo(objects).hasSize(2);
    }

    @Test
    void shouldNotCompareABatchThatEitherReplicaHasCompacted() {
        FakeLog second = first.successor(8);
        second.remove(7);
        uploaded(first);
        FakeLog third = uploaded(second.append(1, 1)).successor(9).append(1, 1);
        FakeLog fourth = third.successor(10);
        third.remove(9);
        uploaded(third);

        assertThat(lead(fourth).status().isClaimed()).isTrue();
    }

    private void uploadSpanningTransactions() {
        first.appendTransactional(11);
        first.appendTransactional(12);
        first.endTransaction(12, 9, false);
        first.endTransaction(11, 8, true);
        first.stableMax = 10;
        uploaded(first);
    }

    private static FakeLog withoutLease(FakeLog log) {
        log.stableMax = -1;
        return log;
    }

    private void assertConflict(FakeLog log, String message) {
        store.calls().clear();
        RemoteLog remote = lead(log);
        remote.expire(Ages.at(Long.MAX_VALUE / 2), 0);
        pass(SWEEP_MILLIS);
        assertThat(remote.status().conflict()).contains(message);
        assertThat(remote.status().isClaimed()).isFalse();
        assertThat(store.calls()).allMatch(call -> call.startsWith("get ") || call.startsWith("list "));
        remote.close();
        loop.runUntilIdle();
    }
}
