// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.DELAY;
import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static io.varve.tiering.backup.BackupWorld.KEPT;
import static io.varve.tiering.backup.BackupWorld.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RemotePrefixState;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CheckpointsAndPurgeTest {
    private final BackupWorld world = new BackupWorld(1);
    private final RemotePrefix orders = world.create("orders", 1);

    private List<String> checkpoints(RemotePrefix prefix) {
        return world.keys(Keys.checkpoints(Keys.topic(prefix)));
    }

    @Test
    void shouldAdvanceTheRestorePointOnlyToRoundsThatAreCompleteAndUploaded() {
        long first = world.nowMillis();
        world.pass(1);
        world.ends.put("orders:0", 10L);
        world.pass(INTERVAL);
        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first);

        world.upload(orders, 0, 1);
        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first + INTERVAL);

        world.areCoordinatorsDown = true;
        world.pass(4 * INTERVAL);
        world.areCoordinatorsDown = false;
        world.ends.put("orders:0", BackupPort.UNKNOWN);
        world.pass(4 * INTERVAL);
        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first + INTERVAL);
        assertThat(world.backups.status().checkpointWarning())
                .endsWith("partition orders:0 has no leader that answers");

        world.ends.put("orders:0", 10L);
        world.pass(INTERVAL);
        assertThat(world.backups.status().checkpointWarning()).isEmpty();
        assertThat(world.backups.status().checkpointAgeMillis()).isLessThanOrEqualTo(INTERVAL);
    }

    @Test
    void shouldKeepTheCommonRestorePointOfAStalledUploadInEveryTopic() {
        RemotePrefix prices = world.create("prices", 1);
        long first = world.nowMillis();
        world.pass(1);
        world.ends.put("orders:0", 10L);

        world.pass(5 * KEPT * INTERVAL);

        assertThat(checkpoints(prices)).hasSize(KEPT + 1);
        assertThat(world.successor()
                        .request(RestoreTopicsRequest.newBuilder().setAll(true))
                        .getRestorePointMs())
                .isEqualTo(first);
        world.upload(orders, 0, 1);
        world.pass(INTERVAL);
        assertThat(checkpoints(prices)).hasSize(KEPT);
    }

    @Test
    void shouldKeepTheOldestRoundOfATopicWhoseFirstUploadIsLate() {
        world.ends.put("orders:0", 10L);
        long first = world.nowMillis();
        world.pass(1);
        world.ends.put("orders:0", 20L);
        world.pass(3 * KEPT * INTERVAL);

        world.upload(orders, 0, 1);

        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first);
    }

    @Test
    void shouldKeepARestorePointWhenAnEarlierControllerDeletesItsSuccessorLate() {
        long first = world.nowMillis();
        world.pass(1);
        world.ends.put("orders:0", 10L);
        world.pass(INTERVAL);
        String second =
                Keys.checkpoints(Keys.topic(orders)) + checkpoints(orders).get(1);
        byte[] bytes = world.store.objects().get(second);
        world.ends.put("orders:0", 20L);
        world.pass(2 * KEPT * INTERVAL);
        assertThat(world.store.objects().put(second, bytes))
                .as("pruned, but the deletion is delayed")
                .isNull();

        world.upload(orders, 0, 1);
        world.failOver();
        world.pass(INTERVAL);
        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first + INTERVAL);
        world.store.objects().remove(second);

        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first);
        world.upload(orders, 0, 1);
        world.pass(INTERVAL);
        assertThat(checkpoints(orders)).hasSize(KEPT);
    }

    @Test
    void shouldPruneOtherTopicsWhileAManifestIsCorrupt() {
        RemotePrefix prices = world.create("prices", 1);
        world.store.objects().put(Keys.manifest(Bucket.directory(orders, 0)), new byte[20]);

        world.pass(3 * KEPT * INTERVAL);

        assertThat(checkpoints(prices)).hasSizeLessThanOrEqualTo(2 * KEPT);
        assertThat(checkpoints(orders)).hasSizeGreaterThan(3 * KEPT);
    }

    @Test
    void shouldKeepARestorePointThatItCannotReadForAWhile() {
        long first = world.nowMillis();
        world.pass(1);
        world.ends.put("orders:0", 10L);
        byte[] checkpoint = world.store
                .objects()
                .get(Keys.checkpoints(Keys.topic(orders)) + checkpoints(orders).get(0));

        checkpoint[0] ^= 1;
        world.pass(3 * KEPT * INTERVAL);
        checkpoint[0] ^= 1;

        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(first);
    }

    @Test
    void shouldWriteANewTopicsCheckpointBeforeTheIntervalEnds() {
        world.pass(1);
        RemotePrefix prices = world.create("prices", 1);
        world.pass(INTERVAL / 4);
        assertThat(checkpoints(prices)).hasSize(1);
    }

    @Test
    void shouldOrderNewCheckpointsAfterThoseOfLostMetadata() {
        world.pass(1);
        byte[] old = world.store
                .objects()
                .get(Keys.checkpoints(Keys.topic(orders)) + checkpoints(orders).get(0));
        for (int i = 0; i < KEPT; i++) {
            world.store.objects().put(Keys.checkpoint(Keys.topic(orders), 9000, world.nowMillis() - 10 - i), old);
        }
        long failedOver = world.nowMillis();
        world.failOver();
        world.pass(1);
        assertThat(world.list().get(0).getRestorePointMs()).isEqualTo(failedOver);
    }

    @Test
    void shouldPurgeADeletedTopicAfterItsDelayAcrossAFailover() {
        world.upload(orders, 0, 4);
        world.pass(1);
        world.delete("orders");
        world.pass(DELAY - 1000);
        world.failOver();
        world.pass(500);
        assertThat(world.list().get(0).getState()).isEqualTo(RemotePrefixState.REMOTE_PREFIX_STATE_DELETED);
        assertThat(world.keys(Bucket.directory(orders, 0))).hasSize(6);

        world.pass(1000);

        assertThat(world.keys(""))
                .filteredOn(key -> !key.startsWith(Keys.CLUSTERS))
                .containsExactly(Keys.STORE);
        assertThat(world.image().removedPrefixes()).isEmpty();
    }

    @Test
    void shouldCountTheDelayOnlyFromTheEndOfAnOutage() {
        world.upload(orders, 0, 1);
        world.pass(1);
        world.store.failWith(new StoreException(StoreException.Kind.UNAVAILABLE, "the store is down"));
        world.delete("orders");
        world.pass(2 * DELAY);
        assertRefused(ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE, "the store is down", world::list);
        world.store.failWith(null);
        world.pass(DELAY / 2);
        assertThat(world.list().get(0).getSizeBytes()).isPositive();
    }

    @Test
    void shouldReleaseALostStoreByForgettingOnlyDeletedPrefixes() {
        assertRefused(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "no deleted prefix",
                () -> Backups.forget(world.image(), world.controller, orders.toString()));
        world.delete("orders");

        assertThat(Backups.forget(world.image(), world.controller, "").join().getDone())
                .isTrue();

        assertThat(world.image().remoteStoreId()).isEmpty();
    }

    @Test
    void shouldPurgeAnUnownedPrefixOnlyWhenAskedAndIdle() {
        world.upload(orders, 0, 1);
        world.pass(1);
        assertRefused(
                ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE, "belongs to topic orders", () -> world.purge(orders));
        BackupWorld next = world.successor();
        for (String key : List.copyOf(next.store.objects().keySet())) {
            next.store.put(key, next.store.objects().get(key)).join(); // This sets the time of the write.
        }
        assertRefused(ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE, "must have been idle", () -> next.purge(orders));

        next.pass(3 * DELAY);
        assertThat(next.list().get(0).getState()).isEqualTo(RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED);

        assertThat(next.purge(orders))
                .returns(true, PurgeRemotePrefixResponse::getDone)
                .returns(3L, PurgeRemotePrefixResponse::getDeletedObjects);
        assertThat(next.list()).isEmpty();
    }

    @Test
    void shouldNotBeginAPurgeWhileARestoreCouldBeWaitingForItsCommit() { // O14
        world.upload(orders, 0, 1);
        world.pass(1);
        world.delete("orders");
        world.commits = new CompletableFuture<>();

        world.pass(2 * DELAY);
        assertThat(world.keys(Bucket.directory(orders, 0))).isNotEmpty();

        world.commits.complete(null);
        world.pass(1000);
        assertThat(world.keys(Keys.topic(orders))).isEmpty();
    }

    @Test
    void shouldNotPurgeThePrefixFromWhichARestoreIsCopying() {
        world.upload(orders, 0, 1);
        world.pass(1);
        world.delete("orders");
        String key = Keys.object(
                Bucket.directory(orders, 0), world.manifest(orders, 0).getEntries(0));
        byte[] object = world.store.objects().remove(key);
        world.restore(RestoreTopicsRequest.newBuilder().addTopics("orders"));

        world.pass(2 * DELAY);
        assertRefused(ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE, "is being restored", () -> world.purge(orders));
        assertThat(world.progress("orders").getError().getMessage()).contains(key + " is missing");
        assertThat(world.backups.status().restoreWarning()).contains(key);

        world.store.objects().put(key, object);
        world.pass(3000);
        assertThat(world.progress("orders").getState()).isEqualTo(RestoreState.RESTORE_STATE_DONE);
        assertThat(world.backups.status().restoreWarning()).isEmpty();
        assertThat(world.keys(Keys.topic(orders))).isEmpty();
    }
}
