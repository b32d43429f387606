// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.RemoteLog;
import io.varve.replication.WriteMode;
import io.varve.storage.LogSettings;
import io.varve.tiering.format.Keys;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RemoteRetentionTest extends TieringFixture {
    private final FakeLog log = new FakeLog(0, 2);

    private void retain(long bytes, long millis) {
        log.settings = log.settings.withRetention(bytes, millis);
    }

    private void expire(RemoteLog remote, long nowMillis, long localExpiredOffset) {
        remote.expire(Ages.at(nowMillis), localExpiredOffset);
        loop.runUntilIdle();
    }

    @Test
    void shouldExpireSingleObjectsAlsoInsidePagesAndDeleteThem() {
        for (int object = 0; object < 20; object++) {
            log.append(4, 1000 + object);
        }
        retain(LogSettings.UNLIMITED, 100);
        RemoteLog remote = lead(log);

        for (int expired : new int[] {0, 1, 3, 4, 5, 13, 19, 20}) {
            expire(remote, 1100 + expired, 0);
            assertThat(remote.status().logStartOffset()).isEqualTo(4L * expired);
            assertThat(remoteBatches()).isEqualTo(log.batches.subList(4 * expired, 80));
            assertThat(storedKeys()).isEqualTo(listedKeys());
        }
        assertThat(storedKeys()).isEmpty();
    }

    @Test
    void shouldKeepExpiredObjectsThatAQueueHoldsUnlessTheSizeLimitDeletesThem() {
        retain(LogSettings.UNLIMITED, 100);
        RemoteLog remote = lead(log.append(16, 1000));
        log.hold().moveTo(6);

        expire(remote, 5000, 0);
        assertThat(remote.status().logStartOffset()).isEqualTo(4);
        assertThat(log.hold().expiredOffset()).isEqualTo(16);

        retain(8L * FakeLog.BATCH_BYTES, 100);
        expire(remote, 5000, 0);
        assertThat(remote.status().logStartOffset()).isEqualTo(8);

        log.hold().moveTo(16);
        expire(remote, 5000, 0);
        assertThat(storedKeys()).isEmpty();
    }

    @Test
    void shouldCountTheBytesThatBothTiersHaveOnce() {
        RemoteLog remote = lead(log.append(16, 1));
        log.append(2, 1);
        retain(10L * FakeLog.BATCH_BYTES, LogSettings.UNLIMITED);

        expire(remote, 1, 0);

        assertThat(remote.status().logStartOffset()).isEqualTo(8);
    }

    @Test
    void shouldExpireNothingBecauseOfAnOverestimate() {
        RemoteLog remote = lead(log.append(16, 1));
        log.append(2, 1);
        log.overestimateBytes = 2L * FakeLog.BATCH_BYTES;
        retain(15L * FakeLog.BATCH_BYTES, LogSettings.UNLIMITED);

        expire(remote, 1, 0);

        assertThat(remote.status().logStartOffset()).isZero();
    }

    @Test
    void shouldExpireNothingWithoutTheLeaseOrOnAMirror() {
        retain(0, 0);
        RemoteLog remote = lead(log.append(8, 1));
        log.stableMax = -1;
        expire(remote, 5000, 8);
        log.stableMax = 8;
        log.mode = WriteMode.MIRROR;
        expire(remote, 5000, 8);

        assertThat(remote.status().logStartOffset()).isZero();
    }

    @Test
    void shouldTrimInsideAnObjectAndAboveTheRemoteEnd() {
        RemoteLog remote = lead(log.append(40, 1));
        CompletableFuture<Void> inside = remote.trim(18);
        loop.runUntilIdle();
        assertThat(inside).isCompleted();
        assertThat(remoteBatches()).isEqualTo(log.batches.subList(18, 40));
        assertThat(storedKeys()).isEqualTo(listedKeys()).hasSize(7);

        log.append(3, 1);
        CompletableFuture<Void> above = remote.trim(42);
        pass(2 * INTERVAL_MILLIS);

        assertThat(above).isCompleted();
        assertThat(remoteBatches()).isEqualTo(log.batches.subList(42, 43));
        assertThat(storedKeys()).hasSize(1);
    }

    @Test
    void shouldFailATrimWhileTheStoreIsDownOrHangs() {
        RemoteLog remote = lead(log.append(8, 1));
        store.failWith(OUTAGE);
        CompletableFuture<Void> refused = remote.trim(8);
        loop.runUntilIdle();
        assertThat(refused).isCompletedExceptionally();

        store.hold();
        CompletableFuture<Void> late = remote.trim(8);
        pass(INTERVAL_MILLIS);

        assertThat(late).isCompletedExceptionally();
        assertThat(remote.status().logStartOffset()).isZero();
    }

    @Test
    void shouldLetAMirrorTrimDuringAnOutageOnlyPastAllRemoteRecords() {
        log.mode = WriteMode.MIRROR;
        RemoteLog remote = lead(log.append(8, 1));
        store.failWith(OUTAGE);
        log.append(8, 1);
        CompletableFuture<Void> part = remote.trim(4);
        CompletableFuture<Void> all = remote.trim(10);
        loop.runUntilIdle();
        assertThat(part).isCompletedExceptionally();
        assertThat(all).isCompleted();

        log.start = 10;
        store.failWith(null);
        pass(2 * INTERVAL_MILLIS);

        assertThat(remoteBatches()).isEqualTo(log.batches.subList(10, 16));
    }

    @Test
    void shouldContinueRetentionDuringAnOutageOnlyWhenAllRemoteRecordsHaveExpired() {
        retain(LogSettings.UNLIMITED, 100);
        RemoteLog remote = lead(log.append(4, 1000).append(4, 2000));
        store.failWith(OUTAGE);
        log.append(4, 1000).append(4, 9000);
        pass(INTERVAL_MILLIS);

        expire(remote, 2000, 4);
        assertThat(remote.status().logStartOffset()).isZero();
        expire(remote, 3000, 12);
        assertThat(remote.status().logStartOffset()).isEqualTo(12);

        log.start = 12;
        remote.close();
        store.failWith(null);
        RemoteLog next = lead(log.successor(16));
        assertThat(next.status().isClaimed()).as("before it knows the time").isFalse();
        assertThat(next.status().conflict()).isEmpty();
        expire(next, 3000, 0);
        pass(INTERVAL_MILLIS);
        assertThat(remoteBatches()).isEqualTo(log.batches.subList(12, 16));
    }

    @Test
    void shouldSweepOrphansButNoObjectOfALaterEpochOrOfAnotherProgram() {
        lead(log.append(40, 1));
        String later = orphan(40, 3);
        store.objects().put(PREFIX + "notes.txt", new byte[1]);
        List<String> orphans = List.of(orphan(0, 1), orphan(16, 2), orphan(40, 2));
        store.calls().clear();

        pass(SWEEP_MILLIS);

        assertThat(store.objects()).doesNotContainKeys(orphans.toArray(String[]::new));
        assertThat(store.objects()).containsKeys(later, PREFIX + "notes.txt");
        assertThat(store.calls())
                .containsSubsequence("list " + PREFIX, "putIf " + MANIFEST, "delete " + orphans.get(0));
        assertThat(remoteBatches()).isEqualTo(log.batches);
    }

    @Test
    void shouldDeleteNothingButKeepUploadingWhenAPageIsUnreadable() {
        RemoteLog remote = lead(log.append(40, 1));
        String page = Keys.object(PREFIX, manifest().getEntries(3));
        byte[] intact = store.objects().put(page, new byte[40]);
        List<String> before = storedKeys();

        pass(SWEEP_MILLIS);
        log.append(4, 1);
        pass(TICK_MILLIS);
        assertThat(storedKeys()).containsAll(before);
        assertThat(remote.status().storeError()).contains(page);
        assertThat(remote.status().endOffset()).isEqualTo(44);

        store.objects().put(page, intact);
        pass(SWEEP_MILLIS);
        assertThat(remote.status().storeError()).isEmpty();
    }

    @Test
    void shouldRepeatDeletionsThatTheStoreRefused() {
        RemoteLog remote = lead(log.append(8, 1));
        store.refusesDeletes = true;
        CompletableFuture<Void> trim = remote.trim(8);
        pass(INTERVAL_MILLIS);
        assertThat(trim).isCompleted();
        assertThat(remote.status().storeError()).isNotEmpty();

        store.refusesDeletes = false;
        pass(INTERVAL_MILLIS);

        assertThat(storedKeys()).isEmpty();
        assertThat(remote.status().storeError()).isEmpty();
    }

    @Test
    void shouldInterruptALongDeletionForATrim() {
        RemoteLog remote = lead(log.append(200, 1));
        store.hold();
        var unused = remote.trim(190);
        do {
            store.runOne();
            loop.runUntilIdle();
        } while (store.calls().stream().noneMatch(call -> call.startsWith("delete ")));

        CompletableFuture<Void> second = remote.trim(200);
        loop.runUntilIdle();
        for (int i = 0; i < 10; i++) {
            store.runOne();
            loop.runUntilIdle();
        }

        assertThat(second).isCompleted();
        store.resume();
        pass(INTERVAL_MILLIS);
        assertThat(storedKeys()).isEmpty();
    }

    @Test
    void shouldReportAMissingObjectThatAReaderHasMetUntilItIsBack() {
        RemoteLog remote = lead(log.append(8, 1));
        String key = storedKeys().get(0);
        byte[] intact = store.objects().remove(key);

        assertThat(remote.read(0, false)).isCompletedExceptionally();
        pass(3 * INTERVAL_MILLIS);
        assertThat(remote.status().storeError()).contains(key + " is missing");

        store.objects().put(key, intact);
        pass(INTERVAL_MILLIS);
        assertThat(remote.status().storeError()).isEmpty();
    }

    private String orphan(long baseOffset, int leaderEpoch) {
        String key = Keys.object(
                PREFIX,
                ObjectEntry.newBuilder()
                        .setBaseOffset(baseOffset)
                        .setLeaderEpoch(leaderEpoch)
                        .build());
        store.objects().put(key, new byte[1]);
        return key;
    }
}
