// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static io.varve.tiering.backup.BackupWorld.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.SkippedGroup;
import io.varve.proto.v1.TopicRestorePlan;
import io.varve.queue.state.QueueProgress;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.tiering.format.Keys;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreTest {
    private final BackupWorld old = new BackupWorld(1);

    private static RestoreTopicsRequest.Builder all() {
        return RestoreTopicsRequest.newBuilder().setAll(true);
    }

    private static RestoreTopicsRequest.Builder named(String topic) {
        return RestoreTopicsRequest.newBuilder().addTopics(topic);
    }

    /** Creates a topic with 70 uploaded records, of which the group billing has read 25 at the restore point. */
    private RemotePrefix orders(String... configs) {
        RemotePrefix prefix = old.create("orders", 1, configs);
        old.upload(prefix, 0, 7);
        old.ends.put("orders:0", 60L);
        old.commit("billing", "orders", 0, 25);
        old.pass(INTERVAL);
        return prefix;
    }

    @Test
    void shouldRestoreANewClusterAtTheNewestRoundThatAllTopicsHaveReached() {
        RemotePrefix prices = old.create("prices", 2);
        RemotePrefix orders = orders("retention.ms", "123456");
        long point = old.nowMillis();
        old.commit("billing", "orders", 0, 55);
        old.ends.put("prices:1", 10L); // The group's output was not uploaded.
        old.pass(INTERVAL);
        BackupWorld next = old.successor();

        RestoreTopicsResponse plan = next.request(all());
        assertThat(plan.getRestorePointMs()).isEqualTo(point);
        assertThat(plan.getTopicsList())
                .extracting(TopicRestorePlan::getId)
                .containsExactly(orders.toString(), prices.toString());
        assertThat(next.image().topics().all()).isEmpty();
        assertThat(next.store.objects()).hasSameSizeAs(old.store.objects());

        next.restore(all());

        TopicImage restored = next.topic("orders");
        assertThat(restored.mode().isWritable()).isTrue();
        assertThat(restored.configs())
                .containsEntry("retention.ms", "123456")
                .containsEntry(TieringConfigs.RETENTION_HOLD, "true");
        assertThat(restored.partitions().get(0).leaderEpoch()).isGreaterThan(7);
        assertThat(next.keys(Bucket.directory(restored.remotePrefix(), 0)))
                .isEqualTo(old.keys(Bucket.directory(orders, 0)));
        assertThat(next.topic("prices").partitions()).hasSize(2);
        assertThat(next.groups.get("billing").offsets())
                .containsExactly(Map.entry(new NamedPartition("orders", 0), new GroupOffsets.Offset(25, "at 25")));
        assertThat(next.restore(all()).getTopicsList())
                .allMatch(topic -> topic.getState() == RestoreState.RESTORE_STATE_DONE);
    }

    @Test
    void shouldRestoreNoStallMarkAndNotWaitForAStalledNode() { // P66
        old.image.stalled(1);
        orders();
        BackupWorld next = old.successor();
        next.image.nodes(2, 3).stalled(2);

        next.restore(all().setReplicationFactor(3));

        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        assertThat(next.topic("orders").partitions().get(0).isr()).containsExactlyInAnyOrder(1, 3);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "3, 3", "4, 3"})
    void shouldRestoreATopicThatHadFewerReplicasThanItsMinimum(int requestedReplicas, int expectedMinimum) {
        orders();
        TopicImage topic = old.topic("orders");
        var configs = new TreeMap<>(topic.configs());
        configs.put(TopicConfigCatalog.MIN_INSYNC_REPLICAS, "3");
        old.image.plus(new TopicRecord(topic.id(), topic.name(), configs, topic.durability()));
        old.pass(INTERVAL);
        BackupWorld next = old.successor();
        next.image.nodes(2, 3, 4);

        next.restore(all().setReplicationFactor(requestedReplicas));

        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        assertThat(next.topic("orders").partitions().get(0).minIsr()).isEqualTo(expectedMinimum);
    }

    @Test
    void shouldResumeAtTheLogStartWhatBeganAfterTheRestorePoint() {
        orders();
        long point = old.nowMillis();
        old.ends.put("orders:0", 600L);
        old.commit("late", "orders", 0, 65);
        RemotePrefix young = old.create("young", 1);
        old.upload(young, 0, 1);
        old.ends.put("young:0", 10L);
        old.commit("billing", "young", 0, 8);
        old.pass(3000);
        RemotePrefix lost = new RemotePrefix(new UUID(1, 2), 0);
        old.upload(lost, 0, 1);
        BackupWorld next = old.successor();

        RestoreTopicsResponse plan = next.restore(all());

        assertThat(plan.getRestorePointMs()).isEqualTo(point);
        assertThat(plan.getOmittedIdsList()).containsExactly(lost.toString());
        assertThat(next.offsetsOf("billing")).isEqualTo(Map.of("orders:0", 25L, "young:0", 0L));
        assertThat(next.offsetsOf("late")).isEqualTo(Map.of("orders:0", 0L));
    }

    @Test
    void shouldFinishWhateverStepTheControllerFailsAt() {
        RemotePrefix orders = orders("cleanup.policy", "compact");
        old.edit(
                orders,
                0,
                manifest -> manifest.setLogStartOffset(12)
                        .addSpanningBuilder()
                        .setProducerId(9)
                        .setCommitted(true));
        for (int steps = 0, finishedBefore = 0; finishedBefore == 0; steps++) {
            BackupWorld next = old.successor();
            next.request(all().setExecute(true));
            for (int i = 0; i < steps; i++) {
                next.step();
            }
            finishedBefore += next.topic("orders").isRestoring() ? 0 : 1;
            next.failOver();
            next.pass(3000);

            assertThat(next.topic("orders").isTiered())
                    .as("after %d steps", steps)
                    .isTrue();
            assertThat(next.topic("orders").remotePrefix().number()).isEqualTo(1);
            assertThat(next.offsetsOf("billing")).containsExactly(Map.entry("orders:0", 25L));
            assertThat(List.of(next.logStart, next.logEnd())).containsExactly(12L, 71L);
            assertThat(BatchHeader.producerId(next.log.get(0), 0)).isEqualTo(BatchHeader.NO_PRODUCER_ID);
            assertThat(TransactionMarker.decode(next.log.get(14), 0))
                    .isEqualTo(new TransactionMarker(BatchCopy.copiedProducerId(9), (short) 0, true, 0));
        }
    }

    @Test
    void shouldNotCopyAnObjectAgainAfterAFailover() {
        orders();
        BackupWorld next = old.successor();
        next.request(all().setExecute(true));
        String target = Bucket.directory(next.topic("orders").remotePrefix(), 0);
        while (next.keys(target).size() < 5) {
            next.step();
        }
        next.failOver();
        next.pass(3000);
        assertThat(next.store.calls())
                .filteredOn(call -> call.toLowerCase(Locale.ROOT).startsWith("copy"))
                .hasSize(9);
        assertThat(next.progress("orders").getCopiedBytes())
                .isEqualTo(next.request(all()).getTopics(0).getSizeBytes());
    }

    @Test
    void shouldNeedForceWithoutARestorePointAndThenCapOffsets() {
        RemotePrefix orders = old.create("orders", 1);
        old.upload(orders, 0, 1);
        old.ends.put("orders:0", 60L);
        old.commit("billing", "orders", 0, 25);
        old.pass(1);
        BackupWorld next = old.successor();

        assertRefused(
                ErrorReason.ERROR_REASON_NO_RESTORE_POINT,
                "topic orders has no restore point",
                () -> next.restore(all()));

        assertThat(next.restore(all().setForce(true)).getForced()).isTrue();
        assertThat(next.offsetsOf("billing")).containsExactly(Map.entry("orders:0", 10L));
    }

    @Test
    void shouldFollowASourceThatExpiresObjectsDuringTheCopy() {
        RemotePrefix orders = orders();
        old.request(named("orders").setNewName("copy").setExecute(true));
        while (old.keys(Bucket.directory(old.topic("copy").remotePrefix(), 0)).isEmpty()) {
            old.step();
        }
        old.store
                .objects()
                .remove(Keys.object(
                        Bucket.directory(orders, 0), old.manifest(orders, 0).getEntries(1)));
        old.edit(
                orders,
                0,
                manifest -> manifest.removeEntries(0).removeEntries(0).setLogStartOffset(60));
        old.pass(500);

        assertThat(old.topic("copy").isRestoring()).isFalse();
        assertThat(old.offsetsOf("billing")).containsEntry("orders:0", 25L).containsEntry("copy:0", 60L);
    }

    @Test
    void shouldRefuseExistingAmbiguousAndUnknownNames() {
        RemotePrefix first = orders();
        assertRefused(
                ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                "orders already exists",
                () -> old.restore(named("orders")));
        assertRefused(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "no backup of a topic order",
                () -> old.restore(named("order")));
        assertRefused(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "TOPIC_ID.N",
                () -> old.restore(named("orders").addIds("../x")));
        old.delete("orders");
        RemotePrefix second = orders();

        assertThat(old.successor().request(all()).getTopicsList())
                .extracting(TopicRestorePlan::getId)
                .containsExactly(second.toString());
        assertRefused(
                ErrorReason.ERROR_REASON_AMBIGUOUS_BACKUP,
                first.toString(),
                () -> old.restore(named("orders").setNewName("copy")));
        assertRefused(
                ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR,
                "3",
                () -> old.successor().restore(all().setReplicationFactor(3)));
        assertThat(old.restore(named("orders").setNewName("copy").addIds(first.toString()))
                        .getTopics(0)
                        .getId())
                .isEqualTo(first.toString());
    }

    @Test
    void shouldWaitForCoordinatorsAndSkipGroupsWithMembers() {
        old.groups.put(
                "jobs",
                new GroupOffsets(
                        "jobs",
                        true,
                        true,
                        new TreeMap<>(Map.of(new NamedPartition("orders", 0), new GroupOffsets.Offset(7, ""))),
                        new TreeMap<>(Map.of("queue.order", "key")),
                        ""));
        orders();
        BackupWorld next = old.successor();
        next.groups.put("billing", GroupOffsets.ofConsumers("billing", true, new TreeMap<>()));
        next.areCoordinatorsDown = true;
        next.restore(all());
        next.pass(BackupWorld.DELAY);
        assertThat(next.progress("orders").getWaiting()).isEqualTo("group billing has no offsets yet: no coordinator");

        next.areCoordinatorsDown = false;
        next.pass(3000);

        assertThat(next.progress("orders").getSkippedGroupsList())
                .containsExactly(SkippedGroup.newBuilder()
                        .setGroup("billing")
                        .setReason("it has members in this cluster")
                        .build());
        assertThat(next.groups.get("jobs").configs()).containsEntry("queue.order", "key");
        assertThat(next.offsetsOf("jobs")).containsEntry("orders:0", 7L);
    }

    @Test
    void shouldRestoreAQueueWithoutItsLimitIfItsDeadLetterTopicCannotBeCreated() {
        var configs = new TreeMap<>(
                Map.of(GroupConfigCatalog.DEAD_LETTER_TOPIC, "dead", GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "5"));
        old.groups.put(
                "jobs",
                new GroupOffsets(
                        "jobs",
                        true,
                        false,
                        new TreeMap<>(Map.of(new NamedPartition("orders", 0), new GroupOffsets.Offset(7, ""))),
                        configs,
                        ""));
        orders();
        BackupWorld next = old.successor();

        next.restore(all());
        next.pass(BackupWorld.DELAY);

        assertThat(next.progress("orders").getSkippedGroups(0).getReason())
                .startsWith("its dead-letter topic dead could not be created");
        assertThat(next.groups.get("jobs").configs()).isEqualTo(Map.of(GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "0"));
        assertThat(next.offsetsOf("jobs")).containsEntry("orders:0", 7L);
    }

    @Test
    void shouldRestoreWhatAQueueHasFinishedAboveItsStartOffset() { // Q24
        var state = PackedQueueState.newBuilder().setEndOffset(7).addGaps(5).addCounts(1);
        var progress =
                new QueueProgress(state.addFailures(1).addDueDeltasMs(9).build().toByteString());
        var offsets = Map.of(new NamedPartition("orders", 0), new GroupOffsets.Offset(5, "", false, progress));
        old.groups.put("jobs", new GroupOffsets("jobs", true, false, new TreeMap<>(offsets), new TreeMap<>(), ""));
        orders();
        BackupWorld next = old.successor();

        next.restore(all());
        next.pass(BackupWorld.DELAY);

        assertThat(next.groups.get("jobs").offsets()).containsAllEntriesOf(offsets);
    }

    @Test
    void shouldBeginADeadLetterTopicBeforeAQueueCanCreateIt() {
        old.create("unsent", 1, TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true");
        orders();
        BackupWorld next = old.successor();

        var unused = next.backups.restore(all().setExecute(true).build());
        for (int steps = 0; next.image().topic("orders").isEmpty(); steps++) {
            assertThat(steps).isLessThan(10_000);
            next.step();
        }

        assertThat(next.image().topic("unsent")).isPresent();
    }

    @Test
    void shouldChargeEachObjectOfACompactedTopicWhileItIsLoaded() {
        var object = old.manifest(orders("cleanup.policy", "compact"), 0).getEntries(2);
        BackupWorld next = old.successor();

        next.request(all().setExecute(true));
        for (int steps = 0; next.logEnd() < 70; steps++) {
            assertThat(steps).isLessThan(10_000);
            next.step();
        }

        assertThat(next.chargedBytes).isEqualTo(object.getSizeBytes() + object.getIndexBytes());
        next.pass(3000);
        assertThat(next.chargedBytes).isZero();
    }

    @Test
    void shouldRestoreTheRegistrysTopicAsAnOrdinaryOneAndKeepValidationConfigs() { // R1
        orders("cleanup.policy", "compact", "schema.registry", "own");
        old.create("prices", 1, "confluent.value.schema.validation", "true");
        old.pass(INTERVAL);
        BackupWorld next = old.successor();

        next.restore(all());

        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        assertThat(next.topic("orders").configs()).doesNotContainKey("schema.registry");
        assertThat(next.topic("prices").configs()).containsKey("confluent.value.schema.validation");
    }

    @Test
    void shouldNeverTakeALostManifestForAnEmptyPartition() {
        String key = Keys.manifest(Bucket.directory(orders(), 0));
        BackupWorld next = old.successor();
        next.store.objects().remove(key);

        assertThat(next.list().get(0).getError().getMessage()).contains(key + " is missing");
        assertRefused(ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED, key, () -> next.restore(all().setForce(true)));
    }

    @Test
    void shouldCopyAndLoadABatchOfTwentyMegabytes() {
        old.valueBytes = 4_000_000;
        old.upload(old.create("orders", 1, "cleanup.policy", "compact"), 0, 1);
        old.pass(INTERVAL);
        BackupWorld next = old.successor();

        next.restore(all());

        assertThat(next.topic("orders").mode().isWritable()).isTrue();
        assertThat(next.logEnd()).isEqualTo(10);
        assertThat(next.log.get(0).limit()).isGreaterThan(20_000_000);
        assertThat(next.chargedBytes).isZero();
    }

    @Test
    void shouldNotLoadACorruptObjectOfACompactedTopic() {
        RemotePrefix orders = orders("cleanup.policy", "compact");
        BackupWorld next = old.successor();
        next.store.objects()
                .get(Keys.object(
                        Bucket.directory(orders, 0), old.manifest(orders, 0).getEntries(2)))[70] ^= 1;

        next.restore(all());

        assertThat(next.progress("orders").getWaiting()).isEqualTo("partition orders:0 has loaded 60 of 70 offsets");
        assertThat(next.backups.status().restoreWarning()).contains("is corrupt");
        assertThat(next.store.unreleasedBytes()).isZero();
    }

    @Test
    void shouldRestoreQueuesWhoseWorkersStartedEarly() { // Q24
        var configs = new TreeMap<>(Map.of(GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "7"));
        var start = new GroupOffsets.Offset(5, "");
        var offsets = new TreeMap<>(Map.of(new NamedPartition("orders", 0), start));
        List<String> queues = List.of("waiting", "busy", "chosen");
        queues.forEach(name -> old.groups.put(name, new GroupOffsets(name, true, false, offsets, configs, "")));
        orders();
        BackupWorld next = old.successor();
        queues.forEach(name -> next.image.plus(
                new GroupConfigRecord(name, GroupConfig.nativeWith(name.equals("chosen") ? configs : Map.of()))));
        var elsewhere = new TreeMap<>(Map.of(new NamedPartition("other", 0), start));
        next.groups.put("busy", new GroupOffsets("busy", true, true, elsewhere, new TreeMap<>(), ""));

        next.restore(all());
        next.pass(BackupWorld.DELAY);

        assertThat(queues)
                .map(name -> next.offsetsOf(name).get("orders:0") + " "
                        + next.groups.get(name).configs().values())
                .containsExactly("5 [7]", "5 []", "5 []");
    }
}
