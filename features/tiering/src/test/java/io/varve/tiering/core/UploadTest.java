// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBatch;
import io.varve.proto.tiering.v1.SpanningTransaction;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierSettings;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UploadTest extends TieringFixture {
    private final FakeLog log = new FakeLog(0, 1);

    @Test
    void shouldUploadUnchangedBatchesAndMoveOldEntriesIntoPages() {
        RemoteLog remote = lead(log.append(99, 1));

        assertThat(remoteBatches()).isEqualTo(log.batches);
        assertThat(remote.status().endOffset()).isEqualTo(99);
        assertThat(remote.status().sizeBytes()).isEqualTo(log.sizeBytes());
        assertThat(manifest().getEntriesList()).hasSize(11).anyMatch(Manifests::isPage);
        assertThat(storedKeys()).isEqualTo(listedKeys());
    }

    @Test
    void shouldUploadAFullObjectAtOnceAndTheRestAfterTheInterval() {
        RemoteLog remote = lead(log.append(1, 1));
        log.append(6, 1);

        pass(TICK_MILLIS);
        assertThat(remote.status().endOffset()).isEqualTo(5);
        pass(INTERVAL_MILLIS);
        assertThat(remote.status().endOffset()).isEqualTo(7);
    }

    @Test
    void shouldSendNoRequestWhileIdleOrWhileCopyingIsDisabled() {
        lead(log.append(1, 1));
        log.tiering = new TierSettings(0, false, -1, -1, true);
        log.append(20, 1);
        store.calls().clear();

        pass(2 * INTERVAL_MILLIS);

        assertThat(store.calls()).isEmpty();
    }

    @Test
    void shouldStopAtTheLastStableOffsetAndRecordTheOutcomesOfSpanningTransactions() {
        log.appendTransactional(11);
        log.appendTransactional(12);
        log.appendTransactional(13);
        log.endTransaction(13, 2, true);
        log.appendTransactional(14);
        log.endTransaction(11, 0, true);
        log.endTransaction(12, 1, false);
        log.stableMax = 4;

        lead(log);

        assertThat(manifest().getEndOffset()).isEqualTo(4);
        assertThat(manifest().getSpanningList())
                .extracting(open -> open.getProducerId() + " " + open.getFirstOffset() + " " + open.getCommitted())
                .containsExactly("11 0 true", "12 1 false");
        log.stableMax = 6;
        pass(2 * INTERVAL_MILLIS);
        assertThat(manifest().getSpanningList())
                .extracting(SpanningTransaction::getProducerId)
                .containsExactly(12L, 14L);
    }

    @Test
    void shouldBackOffAndKeepTheErrorWhileTheStoreAcceptsManifestsButNoData() {
        store.failingPuts = Integer.MAX_VALUE;
        RemoteLog remote = lead(log.append(2, 1));

        for (int i = 0; i < 100; i++) {
            pass(TICK_MILLIS);
            assertThat(remote.status().storeError()).isEqualTo("the store is down");
        }
        assertThat(Integer.MAX_VALUE - store.failingPuts).isBetween(20, 50);

        store.failingPuts = 0;
        pass(INTERVAL_MILLIS);
        assertThat(remote.status().storeError()).isEmpty();
        assertThat(remoteBatches()).isEqualTo(log.batches);
    }

    @Test
    void shouldBoundRequestsAndMemoryWhileTheStoreHangsAndThenUploadEveryPartition() {
        List<FakeLog> logs =
                IntStream.range(0, 500).mapToObj(p -> new FakeLog(p, 1)).toList();
        List<RemoteLog> remotes = logs.stream().map(this::lead).toList();
        store.hold();
        logs.forEach(each -> each.append(9, 1));
        pass(TICK_MILLIS);

        while (store.heldCalls() > 0) {
            assertThat(store.heldCalls()).isLessThanOrEqualTo(3 * 16);
            assertThat(tiering.uploadBytes()).isLessThanOrEqualTo(SETTINGS.uploadBytes());
            store.runOne();
            loop.runUntilIdle();
        }

        assertThat(remotes).allMatch(remote -> remote.status().endOffset() == 9);
    }

    @Test
    void shouldCommitNothingAfterTheLeaderEpochHasEnded() {
        RemoteLog remote = lead(log);
        log.beforeRead = offset -> remote.close();
        log.append(20, 1);

        pass(INTERVAL_MILLIS);

        assertThat(manifest().getEndOffset()).isZero();
        assertThat(tiering.statuses()).isEmpty();
    }

    @Test
    void shouldCommitACompactedLogOnlyWithTheRecordsThatReplacedThoseItMissed() {
        log.compacted().append(8, 1);
        log.beforeRead = offset -> {
            if (offset == 4 && log.batches.size() == 8) {
                log.append(1, 1).remove(5);
            }
        };

        RemoteLog remote = lead(log);

        assertThat(remote.status().endOffset()).isEqualTo(9);
        assertThat(manifest().getSequence()).isEqualTo(2);
    }

    @Test
    void shouldReplaceTheBackupWhenATombstoneAboveItsEndWasRemoved() {
        lead(log.compacted().append(8, 1));
        log.append(2, 1).remove(0);
        log.remove(8);
        log.horizon = 9;

        pass(2 * INTERVAL_MILLIS);

        assertThat(remoteBatches()).isEqualTo(log.batches);
        assertThat(storedKeys()).isEqualTo(listedKeys());
    }

    @Test
    void shouldBeginAgainWhenATombstoneIsRemovedAheadOfTheUpload() {
        log.compacted().append(12, 1);
        log.beforeRead = offset -> {
            if (offset == 6 && log.horizon == 0) {
                log.remove(0);
                log.remove(10);
                log.horizon = 11;
            }
        };

        lead(log);
        assertThat(manifest().getEndOffset()).isZero();
        pass(2 * INTERVAL_MILLIS);

        assertThat(remoteBatches()).isEqualTo(log.batches);
        assertThat(storedKeys()).isEqualTo(listedKeys());
    }

    @Test
    void shouldReplaceAnOldBackupOnlyIfTheLogWasCompactedSince() {
        lead(log.compacted().append(8, 1));
        List<String> before = listedKeys();
        pass(FULL_UPLOAD_MILLIS + INTERVAL_MILLIS);
        assertThat(listedKeys()).isEqualTo(before);

        log.remove(3);
        pass(INTERVAL_MILLIS);
        assertThat(remoteBatches()).isEqualTo(log.batches);

        log.remove(4);
        pass(2 * INTERVAL_MILLIS);
        assertThat(remoteBatches()).isNotEqualTo(log.batches);
    }

    @Test
    void shouldUploadAndReadABatchThatExceedsTheUploadMemoryAndTheCache() {
        log.append(1, 1).add(ByteBuffer.wrap(TestBatch.of(1, 20_000_000)));

        uploaded(log.append(1, 1));

        assertThat(remoteBatches()).isEqualTo(log.batches);
    }

    @Test
    void shouldRepeatOnlyTheFailedObjectOfACompactedLog() {
        store.failingPuts = 1;
        RemoteLog remote = lead(log.compacted().append(20, 1));

        pass(INTERVAL_MILLIS);

        assertThat(remote.status().endOffset()).isEqualTo(20);
        assertThat(manifest().getSequence()).isEqualTo(2);
    }
}
