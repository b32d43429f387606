// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.security.AuditLog;
import io.varve.broker.state.AccessState;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.Omission;
import io.varve.broker.state.StateKind;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreNote;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;

/**
 * Nodes of release 09318551 wrote these directory stores, with restore points and sealed state in format 1. The backed-up cluster had the topic
 * {@code orders} with 10 and 5 records, which the group {@code billing} had read, and the user {@code billing} with one ACL. A second cluster
 * began {@code varve remote restore --cluster --consistent --execute}, and was stopped halfway; the snapshot is its metadata.
 */
class ReleasedRestoreTest {
    private static final Path RESOURCES = Path.of("src/test/resources");
    private static final String KEY = "0123456789abcdefghijklmnopqrstuvwxyz";
    private static final List<String> UNSEALED =
            List.of("configs", "mqtt-routes", "mqtt-retained", "mqtt-sessions", "schemas");

    private final BackupWorld world = new BackupWorld(1);
    private final List<String> imported = new ArrayList<>();

    /** Stands in for a kind whose import needs a broker. */
    private record Noted(String name, List<String> imported) implements StateKind {
        @Override
        public Stage stage() {
            return Stage.AFTER_RECORDS;
        }

        @Override
        public CompletableFuture<StatePage> read(ByteString cursor) {
            return CompletableFuture.completedFuture(StatePage.getDefaultInstance());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
            imported.add(name);
            return CompletableFuture.completedFuture(Map.of());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void shouldRestoreTheClusterFromAPointOfRelease09318551() throws IOException {
        open("point-09318551.zip");

        finishRestore();

        assertThat(world.offsetsOf("billing")).isEqualTo(Map.of("orders:0", 10L, "orders:1", 5L));
        assertThat(imported).containsExactlyInAnyOrderElementsOf(UNSEALED);
    }

    @Test
    void shouldFinishARestoreThatRelease09318551Began() throws IOException {
        world.image.reset(SnapshotCodec.decode(Files.readAllBytes(RESOURCES.resolve("restoring-09318551.snapshot"))));
        open("restoring-09318551.zip");
        // Only the restore's own copy of the point remains.
        world.store.objects().keySet().removeIf(key -> key.startsWith("clusters/"));
        assertThat(world.topic("orders").isRestoring()).isTrue();
        assertThat(world.image().security().users()).isEmpty();

        finishRestore();

        assertThat(imported).contains("mqtt-retained", "mqtt-sessions");
    }

    private void open(String archive) throws IOException {
        try (var zip = new ZipInputStream(Files.newInputStream(RESOURCES.resolve(archive)))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                world.store.objects().put(entry.getName(), zip.readAllBytes());
            }
        }
        UUID storeId = world.await(world.bucket().storeId());
        world.controller.checkStoreWith(() -> CompletableFuture.completedFuture(storeId));
        world.state = new ClusterState(() -> "cluster", world::nowMillis, BackupKey.parse(KEY.getBytes(US_ASCII)));
        world.state.add(
                new AccessState(world.image, world.controller, new AuditLog(), Runnable::run, CompletableFuture::new));
        UNSEALED.forEach(name -> world.state.add(new Noted(name, imported)));
    }

    /** Does what the command does, and checks the topic and the sealed state. */
    private void finishRestore() {
        RestoreTopicsResponse plan = world.restore(RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setCluster(true).setConsistent(true)));
        List<RestoreNote> notes = new ArrayList<>(plan.getNotesList());
        plan.getPendingStateList().forEach(state -> notes.addAll(importState(state.getKind())));
        notes.addAll(importState(""));

        assertThat(notes).noneMatch(RestoreNote::getNeedsAction);
        var orders = world.topic("orders");
        assertThat(orders.mode().isWritable()).isTrue();
        assertThat(List.of(0, 1))
                .extracting(partition ->
                        world.manifest(orders.remotePrefix(), partition).getEndOffset())
                .containsExactly(10L, 5L);
        assertThat(world.image().security().users()).containsOnlyKeys("billing");
        assertThat(world.image().security().rules()).singleElement().asString().contains("billing", "orders");
        assertThat(ClusterConfigs.of(world.image()).isBackupEnabled()).isTrue();
        assertThat(world.keys("restores/")).isEmpty();
    }

    private List<RestoreNote> importState(String kind) {
        var request = RestoreClusterStateRequest.newBuilder().setKind(kind).build();
        return world.await(world.backups.restoreState(request, List.of())).getNotesList();
    }
}
