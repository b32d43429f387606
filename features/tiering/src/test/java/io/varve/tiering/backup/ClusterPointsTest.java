// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.state.Omission;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.v1.ErrorReason;
import io.varve.tiering.format.Keys;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** O21 to O24 */
class ClusterPointsTest {
    private final BackupWorld world = new BackupWorld(1);

    private ClusterPoint newest(Predicate<ListedPoint> test) {
        ClusterBackup backup = world.await(ClusterBackup.open(
                world.bucket(), ClusterConfigs.of(world.image()).backupWriter()));
        return world.await(ClusterBackup.point(
                world.bucket(), backup.directory(backup.newest(test).orElseThrow())));
    }

    private Backups.Protection after(long millis) {
        world.pass(millis);
        return world.await(world.backups.protection());
    }

    private void createPlain(String name) {
        world.controller
                .createTopics(List.of(NewTopicSpec.of(name, 1, 1, Map.of())), false)
                .join();
    }

    private RemotePrefix uploaded(String name, String... configs) {
        world.enableBackup();
        RemotePrefix prefix = world.create(name, 1, configs);
        world.upload(prefix, 0, 4);
        world.ends.put(name + ":0", 40L);
        return prefix;
    }

    /** Has two pages, and runs an action for each read. */
    private record Kind(String name, boolean isSealed, Runnable onRead) implements StateKind {
        @Override
        public Stage stage() {
            return Stage.AFTER_RECORDS;
        }

        @Override
        public CompletableFuture<StatePage> read(ByteString cursor) {
            onRead.run();
            return CompletableFuture.completedFuture(StatePage.newBuilder()
                    .setNext(ByteString.copyFromUtf8(cursor.isEmpty() ? "more" : ""))
                    .addEntries(StateEntry.newBuilder().setKey(SchemaFloor.KEY).setValue(ByteString.copyFromUtf8("7")))
                    .build());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void shouldTierPresentAndFutureTopicsUnlessTheyOptOut() {
        createPlain("present");
        world.create("scratch", 1, TieringConfigs.ENABLE, "false");
        world.enableBackup();
        createPlain("future");
        assertThat(world.image().topics().all())
                .filteredOn(TopicImage::isTiered)
                .extracting(TopicImage::name)
                .containsExactlyInAnyOrder("present", "future");
        world.controller
                .alterConfigs("scratch", new TreeMap<>(Map.of(TieringConfigs.ENABLE, Optional.empty())), false)
                .join();
        assertThat(world.topic("scratch").isTiered()).isTrue();
    }

    @Test
    void shouldNotSaveTheProgressOfARedriveThatTheSavedQueueLacks() { // Q13
        RemotePrefix orders = uploaded("orders");
        List<String> names = List.of("jobs", "jobs.redrive", "other.redrive");
        LongConsumer commit = offset -> names.forEach(name -> {
            var offsets = new TreeMap<>(Map.of(new NamedPartition("orders", 0), new GroupOffsets.Offset(offset, "")));
            world.groups.put(name, new GroupOffsets(name, name.equals("jobs"), false, offsets, new TreeMap<>(), ""));
        });
        commit.accept(1);
        world.duringCut = () -> commit.accept(2);
        world.pass(500);

        String directory = Keys.checkpoints(Keys.topic(orders));
        Checkpoint saved = world.await(
                world.bucket().checkpoint(directory + world.keys(directory).get(0)));
        assertThat(saved.getGroupsList())
                .extracting(group -> group.getName() + " " + group.getOffsets(0).getOffset())
                .containsExactlyInAnyOrder("jobs 1", "jobs.redrive 1", "other.redrive 2");
    }

    @Test
    void shouldTierAFirstTopicThatMqttCreates() {
        world.enableBackup();
        for (boolean validateOnly : List.of(true, false)) {
            world.controller
                    .createDefaultMqttRoute(NewTopicSpec.of("mqtt", 1, 1, Map.of()), validateOnly)
                    .join();
        }
        assertThat(world.topic("mqtt").isTiered()).isTrue();
    }

    @Test
    void shouldRefuseTheBackupWithoutAStore() {
        world.controller.checkStoreWith(
                () -> CompletableFuture.failedFuture(new IllegalStateException("set remote.url")));
        BackupWorld.assertRefused(ErrorReason.ERROR_REASON_INVALID_CONFIG, "set remote.url", world::enableBackup);
        assertThat(ClusterConfigs.of(world.image()).isBackupEnabled()).isFalse();
    }

    @Test
    void shouldRecordTheWriterTheSchemaIdAndUntieredTopicsButNoStateUnlessAsked() {
        world.state.add(new Kind(SchemaFloor.KIND, false, () -> {}));
        RemotePrefix orders = world.create("orders", 1);
        createPlain("plain");
        String writer = after(500).writer();
        world.failOver();
        world.pass(INTERVAL);
        Checkpoint checkpoint = world.await(Backup.open(world.bucket(), orders).thenCompose(Backup::describe)).newest;
        assertThat(checkpoint.getWriter()).isEqualTo(writer).isNotEmpty();
        assertThat(checkpoint.getHighestSchemaId()).isEqualTo(7);
        assertThat(newest(any -> true).getUntieredTopicsList()).containsExactly("plain");
        assertThat(newest(any -> true).getPagesMap()).isEmpty();
    }

    @Test
    void shouldLeaveThePointsOfAnotherClusterWithTheSameId() {
        uploaded("orders");
        String directory = Keys.cluster(after(500).writer());
        BackupWorld next = world.successor();
        next.enableBackup();
        next.create("orders", 1);
        next.pass(6 * INTERVAL);
        assertThat(next.keys(directory)).isEqualTo(world.keys(directory)).isNotEmpty();
    }

    @Test
    void shouldStoreAllPagesAndNameTheStateThatNeedsAKey() {
        world.state.add(new Kind("sessions", false, () -> {}));
        world.state.add(new Kind("access", true, () -> {}));
        uploaded("orders");
        assertThat(after(500).omitted()).isEqualTo(Map.of("access", "node 1 has no backup.key.file"));
        assertThat(newest(ListedPoint::getConsistent).getPagesMap()).isEqualTo(Map.of("sessions", 2));
    }

    @Test
    void shouldKeepTheLastPointWhileStateCannotBeRead() {
        uploaded("orders");
        long first = after(500).restorableMillis();
        world.state.add(new Kind("sessions", false, () -> Cut.require(false, "no coordinator")));
        assertThat(after(8 * INTERVAL).restorableMillis()).isEqualTo(first).isPositive();
        assertThat(after(0).obstacle()).isEqualTo("the state sessions was not stored: no coordinator");
    }

    @Test
    void shouldKeepFewPointsAndReachOneHoweverLateTheUploadsAre() {
        RemotePrefix orders = uploaded("orders");
        long first = after(500).consistentMillis();
        world.ends.put("orders:0", 50L);
        world.pass(INTERVAL);
        world.ends.put("orders:0", 60L);
        assertThat(after(12 * INTERVAL).obstacle()).isEqualTo("partition orders:0 is not uploaded: it lags");
        assertThat(after(0).consistentMillis()).isEqualTo(first);
        assertThat(world.keys(Keys.CLUSTERS))
                .filteredOn(key -> key.endsWith("point"))
                .hasSize(6);
        world.upload(orders, 0, 1);
        assertThat(after(1000).consistentMillis()).isEqualTo(first + INTERVAL);
    }

    @Test
    void shouldLeaveAnOrdinaryPointAndRetryIfTheCutIsDisturbed() {
        uploaded("orders");
        world.duringCut = () -> world.image
                .topic(TransactionSettings.TOPIC.name())
                .partition(TransactionSettings.TOPIC.name(), 1, List.of(1), List.of(1));
        assertThat(after(500).cutObstacle()).contains("a topic or a leader changed");
        world.duringCut = () -> world.holdReceipt++;
        assertThat(after(1000).cutObstacle()).contains("was interrupted");
        assertThat(after(0).restorableMillis()).isPositive();
        assertThat(after(0).consistentMillis()).isZero();
        world.duringCut = () -> {};
        assertThat(after(2000).consistentMillis()).isPositive();
    }

    @Test
    void shouldKeepCompactedObjectsExactlyAsLongAsAPointNeedsThem() {
        RemotePrefix table = uploaded("table", "cleanup.policy", "compact");
        long first = after(500).consistentMillis();
        List<String> kept = world.keys(Keys.kept(table, 0));
        world.edit(table, 0, manifest -> manifest.clearEntries().setEndOffset(0));
        world.upload(table, 0, 5);
        assertThat(after(6 * INTERVAL).cutObstacle()).contains("was compacted before");
        assertThat(after(0).consistentMillis()).isEqualTo(first);
        assertThat(world.keys(Keys.kept(table, 0))).isEqualTo(kept).hasSize(4);
        world.ends.put("table:0", 50L);
        world.pass(4 * INTERVAL);
        assertThat(world.keys(Keys.kept(table, 0))).hasSize(5).doesNotContainAnyElementsOf(kept);
    }

    @Test
    void shouldRefuseACutWhoseUnreadRecordsWereTrimmed() {
        RemotePrefix moves = uploaded("app-repartition");
        world.commit("app", "app-repartition", 0, 5);
        world.duringCut = () -> world.edit(moves, 0, manifest -> manifest.setLogStartOffset(6));
        assertThat(after(500).cutObstacle()).contains("was trimmed before");
        assertThat(after(0).consistentMillis()).isZero();
    }

    @Test
    void shouldListNoPointThatAnotherControllerHasOvertaken() {
        uploaded("orders");
        String writer = after(500).writer();
        PointIndex deposed = world.await(PointIndex.read(world.bucket(), writer, ""));
        world.pass(INTERVAL);
        List<String> keys = world.keys(Keys.CLUSTERS);
        var added = deposed.add(ListedPoint.getDefaultInstance());
        world.pass(100);
        assertThat(added).isCompletedExceptionally();
        assertThat(world.keys(Keys.CLUSTERS)).isEqualTo(keys);
    }
}
