// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static io.varve.tiering.backup.BackupWorld.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.state.AccessState;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.Omission;
import io.varve.broker.state.RestoreMarker;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.RemotePrefixDescription;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreNote;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.tiering.core.Manifests;
import io.varve.tiering.format.Keys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** O26, O27 */
class ClusterRestoreTest {
    private static final String KEY = "0123456789abcdefghijklmnopqrstuvwxyz";

    private final List<String> imported = new ArrayList<>();
    private final BackupWorld old = withKey(new BackupWorld(1), KEY);
    private int version = 1;
    private int failures;
    private List<String> serials = List.of();
    private Omission refusal = Omission.KEPT_SUPER_USER;

    /** Exports the current version, in two pages if it is bulk. */
    private final class Kind implements StateKind {
        private final String name;

        Kind(String name) {
            this.name = name;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public Stage stage() {
            return isSealed() ? Stage.BEFORE_TOPICS : Stage.AFTER_RECORDS;
        }

        @Override
        public boolean isSealed() {
            return name.equals("access");
        }

        @Override
        public boolean isBulk() {
            return name.equals("sessions");
        }

        @Override
        public CompletableFuture<StatePage> read(ByteString cursor) {
            return CompletableFuture.completedFuture(StatePage.newBuilder()
                    .setNext(ByteString.copyFromUtf8(isBulk() && cursor.isEmpty() ? "more" : ""))
                    .addEntries(StateEntry.newBuilder()
                            .setKey(isSealed() ? AccessState.REVOKED + "ab" : SchemaFloor.KEY)
                            .setValue(ByteString.copyFromUtf8("" + version)))
                    .build());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
            if (failures-- > 0) {
                throw new BrokerException(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "it is loading");
            }
            imported.add(name + entries.get(0).getValue().toStringUtf8());
            return CompletableFuture.completedFuture(isSealed() ? Map.of("user admin", refusal) : Map.of());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
            throw new UnsupportedOperationException();
        }
    }

    /** All these clusters have the same cluster id. */
    private BackupWorld withKey(BackupWorld world, String key) {
        world.state = new ClusterState(
                () -> "cluster",
                world::nowMillis,
                key.isEmpty() ? BackupKey.NONE : BackupKey.parse(key.getBytes(StandardCharsets.US_ASCII)));
        List.of("access", "schemas", "sessions").forEach(name -> world.state.add(new Kind(name)));
        return world;
    }

    private static RestoreTopicsRequest.Builder cluster(String writer) {
        return RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setCluster(true).setWriter(writer));
    }

    private List<RestoreNote> step(BackupWorld world, String kind, int page) {
        return world.await(world.backups.restoreState(
                        RestoreClusterStateRequest.newBuilder()
                                .setKind(kind)
                                .setPage(page)
                                .build(),
                        serials))
                .getNotesList();
    }

    /** Does what the command does, and returns the notes that need action. */
    private List<String> restore(BackupWorld world, String writer) {
        RestoreTopicsResponse plan = world.restore(cluster(writer));
        List<RestoreNote> notes = new ArrayList<>(plan.getNotesList());
        plan.getPendingStateList()
                .forEach(state -> Bucket.numbers(state.getPages())
                        .forEach(page -> notes.addAll(step(world, state.getKind(), page))));
        notes.addAll(step(world, "", 0));
        return notes.stream()
                .filter(RestoreNote::getNeedsAction)
                .map(RestoreNote::getMessage)
                .distinct()
                .toList();
    }

    private static String writer(BackupWorld world) {
        return ClusterConfigs.of(world.image()).backupWriter();
    }

    @BeforeEach
    void backUp() {
        old.enableBackup();
        old.upload(old.create("orders", 1), 0, 2);
        old.create("scratch", 1, TieringConfigs.ENABLE, "false");
        old.ends.put("orders:0", 10L);
        old.commit("billing", "orders", 0, 5);
        old.pass(INTERVAL + 1000);
    }

    @Test
    void shouldOpenAccessLastAndImportNothingTwice() {
        BackupWorld next = withKey(old.successor(), KEY);
        next.request(cluster(""));
        assertThat(RestoreMarker.of(next.image()).fields()).isEmpty();
        assertThat(next.store.objects()).hasSameSizeAs(old.store.objects());
        failures = 3;

        assertThat(restore(next, "")).isEmpty();
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 5L);
        assertThat(ClusterConfigs.of(next.image()).isBackupEnabled()).isTrue();
        assertThat(next.keys("restores/")).isEmpty();
        next.delete("orders");
        assertThat(restore(next, "")).isEmpty();
        step(next, "access", 0);

        assertThat(imported).containsExactly("schemas1", "sessions1", "sessions1", "access1");
        assertThat(next.image().topic("orders")).isEmpty();
    }

    @Test
    void shouldBackUpAndRestoreUsersWithoutATieredTopic() { // O22
        BackupWorld empty = withKey(new BackupWorld(3), KEY);
        empty.enableBackup();
        empty.pass(INTERVAL);
        version = 2;
        empty.pass(2 * INTERVAL);
        assertThat(empty.await(empty.backups.assess()).getProblemsList()).isEmpty();

        assertThat(restore(withKey(empty.successor(), KEY), "")).isEmpty();
        assertThat(imported).contains("access2");
    }

    @Test
    void shouldWarnInThePlanThatATargetWithoutAclsExposesAnotherClustersData() { // O27
        BackupWorld next = old.successor();
        for (var request :
                List.of(cluster(""), RestoreTopicsRequest.newBuilder().setAll(true))) {
            for (AccessMode mode : AccessMode.values()) {
                next.image.plus(new MetadataRecord.AccessModeRecord(mode, SecretBytes.NONE));
                assertThat(next.request(request).getNotesList())
                        .filteredOn(note -> note.getMessage().contains("does not enforce ACLs"))
                        .hasSize(mode == AccessMode.ENFORCE ? 0 : 1);
            }
        }
        var own = RestoreTopicsRequest.newBuilder().addTopics("orders").setNewName("copy");
        assertThat(old.request(own).getNotesList()).isEmpty();
    }

    @Test
    void shouldStayOnItsPointAfterAFailoverAlthoughTheSourceHasDeletedIt() {
        BackupWorld next = withKey(old.successor(), KEY);
        next.request(cluster("").setExecute(true));
        assertRefused(ErrorReason.ERROR_REASON_INVALID_REQUEST, "before its topics", () -> step(next, "access", 0));
        version = 2;
        old.pass(6 * INTERVAL);
        next.store.objects().keySet().removeIf(key -> key.startsWith(Keys.cluster(writer(old))));
        next.store.objects().putAll(old.store.objects());
        next.failOver();

        assertRefused(ErrorReason.ERROR_REASON_INVALID_REQUEST, "began with --from", () -> restore(next, "abc"));
        assertThat(restore(next, "")).isEmpty();
        assertThat(imported).containsExactly("schemas1", "sessions1", "sessions1", "access1");
    }

    @Test
    void shouldRestoreRecordsWithoutTheKeyAndOnlyAccessOnceItIsThere() {
        BackupWorld next = old.successor();
        for (String key : List.of("", KEY + "wrong")) {
            assertThat(restore(withKey(next, key), ""))
                    .singleElement()
                    .asString()
                    .contains("users, roles and ACLs are not restored", "key");
            assertThat(next.topic("orders").mode().isWritable()).isTrue();
            assertThat(RestoreMarker.of(next.image()).isUnfinished()).isFalse();
        }
        imported.clear();

        assertThat(restore(withKey(next, KEY), "")).isEmpty();
        assertThat(imported).containsExactly("access1");
    }

    @Test
    void shouldRefuseTheSealedPageOfAnotherPointAndKeepReportingALostPage() {
        BackupWorld next = withKey(old.successor(), KEY);
        List<String> pages = next.keys("").stream()
                .filter(key -> key.endsWith("state-access-0"))
                .toList();
        next.store
                .objects()
                .put(pages.get(pages.size() - 1), next.store.objects().get(pages.get(0)));
        next.store.objects().keySet().removeIf(key -> key.endsWith("state-sessions-0"));

        assertThat(restore(next, "")).asString().contains("ACLs are not restored", "sessions is not", "has not ended");
        assertThat(RestoreMarker.of(next.image()).isUnfinished()).isTrue();
        next.await(next.backups.restoreState(
                RestoreClusterStateRequest.newBuilder().setForce(true).build(), serials));
        assertThat(restore(next, "")).hasSize(2);
        assertThat(imported).containsExactly("schemas1", "sessions1");
    }

    @Test
    void shouldImportARepairedPageWhenTheCommandIsRepeated() {
        BackupWorld next = withKey(old.successor(), KEY);
        next.store.objects().keySet().removeIf(key -> key.endsWith("state-sessions-0"));
        restore(next, "");
        next.store.objects().putAll(old.store.objects());
        imported.clear();

        assertThat(restore(next, "")).isEmpty();
        assertThat(imported).containsExactly("sessions1", "sessions1");
    }

    @Test
    void shouldImportWithheldUsersWhenTheCommandIsRepeated() { // C4
        BackupWorld next = withKey(old.successor(), KEY);
        refusal = Omission.refused("a revocation was refused");
        assertThat(restore(next, "")).singleElement().asString().contains(refusal.why());
        refusal = Omission.NOT_ENFORCED;
        imported.clear();

        assertThat(restore(next, "")).hasSize(1);
        assertThat(restore(next, "")).isEmpty();
        assertThat(imported).containsExactly("access1");
    }

    @Test
    void shouldNotRevokeTheCertificateOfItsCaller() { // C5
        BackupWorld next = withKey(old.successor(), KEY);
        serials = List.of("ab");
        assertThat(restore(next, "")).singleElement().asString().contains("certificate ab");
        assertThat(imported).doesNotContain("access1");

        serials = List.of("cd");
        restore(next, "");
        assertThat(imported).contains("access1");
    }

    @Test
    void shouldNameATopicThatWasDeletedAfterThePoint() {
        old.delete("orders");
        old.create("late", 1);
        old.ends.put("late:0", 10L); // Its uploads reach no later point.
        old.pass(1000);

        assertThat(withKey(old.successor(), KEY).request(cluster("")).getNotesList())
                .asString()
                .contains("topic orders is restored, although");
    }

    @Test
    void shouldLeaveOutADamagedTopicOnlyWithForce() {
        RemotePrefix broken = old.create("broken", 1);
        old.upload(broken, 0, 1);
        old.pass(INTERVAL);
        BackupWorld next = withKey(old.successor(), KEY);
        next.store.objects().put(Keys.manifest(Bucket.directory(broken, 0)), new byte[40]);
        assertRefused(ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED, broken.toString(), () -> restore(next, ""));
        assertThat(next.image().topic("orders")).isEmpty();

        assertThat(next.restore(cluster("").setForce(true)).getNotesList())
                .asString()
                .contains("topic broken is left out");
        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        assertThat(next.image().topic("broken")).isEmpty();
    }

    @Test
    void shouldRestoreThePointsTopicAlthoughItWasDeletedAndCreatedAgain() {
        RemotePrefix first = old.topic("orders").remotePrefix();
        old.delete("orders");
        RemotePrefix second = old.create("orders", 1);
        old.pass(INTERVAL); // Its uploads do not reach this point.
        BackupWorld next = withKey(old.successor(), KEY);

        assertThat(next.restore(cluster("")).getNotesList()).asString().contains(second + ") is left out");
        assertThat(next.topic("orders").restore().orElseThrow().source()).isEqualTo(first);
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 5L);
    }

    @Test
    void shouldRestoreARestoredClusterFromItsOwnObjects() {
        BackupWorld second = withKey(old.successor(), KEY);
        var request = cluster("");
        request.getSourceBuilder().setConsistent(true);
        second.restore(request);
        step(second, "sessions", 0);
        step(second, "sessions", 1);
        step(second, "", 0);
        second.upload(second.topic("orders").remotePrefix(), 0, 2);
        second.ends.put("orders:0", 25L);
        second.commit("billing", "orders", 0, 15);
        second.pass(2 * INTERVAL);
        BackupWorld third = withKey(second.successor(), KEY);
        third.store
                .objects()
                .keySet()
                .removeIf(key -> !key.equals(Keys.STORE) && old.store.objects().containsKey(key));

        third.restore(request);

        assertThat(third.manifest(third.topic("orders").remotePrefix(), 0).getEndOffset())
                .isEqualTo(25);
        assertThat(third.offsetsOf("billing")).containsEntry("orders:0", 15L);
    }

    @Test
    void shouldReplaceTheAutomaticMqttTopicOnlyWhenItExecutes() { // M15
        old.upload(old.create("mqtt", 1), 0, 1);
        old.pass(INTERVAL);
        BackupWorld next = withKey(old.successor(), KEY);
        next.await(next.controller.createDefaultMqttRoute(NewTopicSpec.of("mqtt", 6, 1, Map.of()), false));
        next.request(cluster(""));
        assertThat(next.topic("mqtt").partitions()).hasSize(6);

        assertThat(restore(next, "")).isEmpty();
        assertThat(next.topic("mqtt").restore()).isPresent();
    }

    @Test
    void shouldPurgeTheWitnessesOfOnlyTheDeletedTopic() { // O4
        String kept = Manifests.witnesses(old.create("other", 1) + "/0");
        String purged = Manifests.witnesses(old.topic("orders").remotePrefix() + "/0");
        old.store.objects().putAll(Map.of(kept, new byte[1], purged, new byte[1]));
        old.delete("orders");
        old.pass(BackupWorld.DELAY + INTERVAL);

        assertThat(old.keys("")).contains(kept).doesNotContain(purged);
    }

    @Test
    void shouldNameTheOriginalWriterAfterADrill() {
        BackupWorld staging = withKey(old.successor(), KEY);
        restore(staging, "");
        staging.pass(INTERVAL);
        BackupWorld next = withKey(staging.successor(), KEY);

        for (var request :
                List.of(cluster(""), RestoreTopicsRequest.newBuilder().setAll(true))) {
            assertThat(BrokerException.errorOf(catchThrowable(() -> next.request(request)))
                            .getHint())
                    .contains(
                            "--from " + writer(old) + " (no earlier restore found)",
                            "--from " + writer(staging) + " (itself restored from " + writer(old));
        }
        assertThat(next.list())
                .extracting(RemotePrefixDescription::getWriter)
                .containsOnly(writer(old), writer(staging));
        assertRefused(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND, "writer id", () -> next.request(cluster("../x")));
        assertRefused(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND, "writer id", () -> old.request(cluster(writer(old))));
        assertThat(restore(next, writer(old))).isEmpty();
        assertThat(next.topic("orders").restore().orElseThrow().source())
                .isEqualTo(old.topic("orders").remotePrefix());
    }

    @Test
    void shouldPurgeOnlyTheIdlePointsOfAnotherWriter() {
        BackupWorld next = old.successor();
        String index = ClusterBackup.indexKey(writer(old));
        next.await(next.store.put(index, old.store.objects().get(index)));
        var purge = PurgeRemotePrefixRequest.newBuilder()
                .setId("clusters/" + writer(old))
                .build();
        assertRefused(
                ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE,
                "this cluster",
                () -> old.await(old.backups.purge(purge)));
        assertRefused(
                ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE, "idle", () -> next.await(next.backups.purge(purge)));

        next.pass(2 * BackupWorld.DELAY);

        assertThat(next.await(next.backups.purge(purge)).getDone()).isTrue();
        assertThat(next.keys(Keys.CLUSTERS)).isEmpty();
        assertThat(next.list()).hasSize(1);
    }

    @Test
    void shouldRaiseSchemaIdsAndNameUntieredTopicsInAnOrdinaryRestore() { // R12
        BackupWorld next = withKey(old.successor(), KEY);

        RestoreTopicsResponse plan =
                next.request(RestoreTopicsRequest.newBuilder().setAll(true).setExecute(true));

        assertThat(SchemaFloor.floor(next.image())).isEqualTo(1 + SchemaFloor.MARGIN);
        assertThat(plan.getNotesList())
                .extracting(RestoreNote::getMessage)
                .containsExactly("topic scratch has no backup, because it was not tiered", RestorePlan.EXPOSED);
        old.restore(RestoreTopicsRequest.newBuilder().addTopics("orders").setNewName("copy"));
        assertThat(SchemaFloor.floor(old.image())).isZero();
        assertThat(imported).isEmpty();
    }

    /** The archive lacks most objects of partition 1 (see {@code ReleasedStoreTest}). A restore copies them unread, so stand-ins suffice. */
    @Test
    void shouldRestoreABucketOfRelease72f723fcButNeitherAsAClusterNorAsACut() throws IOException {
        BackupWorld next = new BackupWorld(2);
        try (var zip = new ZipInputStream(Files.newInputStream(Path.of("src/test/resources/store-72f723fc.zip")))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                next.store.objects().put(entry.getName(), zip.readAllBytes());
            }
        }
        UUID storeId = next.await(next.bucket().storeId());
        next.controller.checkStoreWith(() -> CompletableFuture.completedFuture(storeId));
        RemotePrefix orders = Catalog.parse("oEmn_A4KQQCjaRG1sK7zQg.0");
        String paged = Bucket.directory(orders, 1);
        next.await(next.bucket().page(paged, next.manifest(orders, 1).getEntries(1)))
                .forEach(entry -> next.store.objects().putIfAbsent(Keys.object(paged, entry), new byte[1]));

        for (var request : List.of(
                cluster(""),
                RestoreTopicsRequest.newBuilder()
                        .setSource(RestoreSource.newBuilder().setConsistent(true)))) {
            assertRefused(
                    ErrorReason.ERROR_REASON_NO_RESTORE_POINT,
                    "backup.enable",
                    () -> next.restore(request.setForce(true)));
        }
        next.restore(RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setWriter("unknown")));

        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        for (int partition : List.of(0, 1)) {
            assertThat(next.manifest(next.topic("orders").remotePrefix(), partition)
                            .getEntriesList())
                    .isEqualTo(next.manifest(orders, partition).getEntriesList());
        }
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 2L);
        assertThat(SchemaFloor.floor(next.image())).isGreaterThan(SchemaFloor.UNKNOWN);
    }
}
