// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.BackupWorld.INTERVAL;
import static io.varve.tiering.backup.BackupWorld.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import io.varve.tiering.format.Keys;
import org.junit.jupiter.api.Test;

/** O25 */
class ConsistentRestoreTest {
    private final BackupWorld old = new BackupWorld(1);

    private static RestoreTopicsRequest.Builder consistent() {
        return RestoreTopicsRequest.newBuilder()
                .setSource(RestoreSource.newBuilder().setConsistent(true));
    }

    private RemotePrefix orders(String... configs) {
        old.enableBackup();
        RemotePrefix prefix = old.create("orders", 1, configs);
        old.upload(prefix, 0, 7);
        old.ends.put("orders:0", 45L);
        old.commit("billing", "orders", 0, 25);
        old.pass(INTERVAL + 1000);
        return prefix;
    }

    @Test
    void shouldUseExactlyThePointsTopicsAndOffsetsAndNeverChangeTheBackup() {
        orders();
        old.ends.put("orders:0", 600L);
        old.commit("billing", "orders", 0, 65);
        old.commit("late", "orders", 0, 65);
        old.create("young", 1);
        old.pass(INTERVAL);
        BackupWorld next = old.successor();

        RestoreTopicsResponse plan = next.restore(consistent());

        assertThat(plan.getTopicsList())
                .extracting(TopicRestorePlan::getOmittedRecords)
                .containsExactly(25L);
        assertThat(plan.getNotes(0).getMessage()).contains("topic young", "left out");
        assertThat(next.manifest(next.topic("orders").remotePrefix(), 0).getEndOffset())
                .isEqualTo(45);
        assertThat(next.groups).containsOnlyKeys("billing");
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 25L);
        assertThat(next.store.objects()).containsAllEntriesOf(old.store.objects());
        assertThat(next.chargedBytes + next.store.unreleasedBytes()).isZero();

        old.ends.put("orders:0", 70L);
        old.upload(old.topic("orders").remotePrefix(), 0, 53);
        old.pass(INTERVAL);
        next.store.objects().putAll(old.store.objects());
        assertThat(next.restore(consistent()).getRestorePointMs()).isEqualTo(plan.getRestorePointMs());
    }

    @Test
    void shouldRestoreKeptObjectsThatATrimHasDeletedSinceWhateverStepFails() {
        old.enableBackup();
        RemotePrefix prefix = old.create("a-repartition", 1);
        old.upload(prefix, 0, 2);
        old.ends.put("a-repartition:0", 15L);
        old.commit("count", "a-repartition", 0, 5);
        old.pass(INTERVAL + 1000);
        old.manifest(prefix, 0)
                .getEntriesList()
                .forEach(entry -> old.store.objects().remove(Keys.object(Bucket.directory(prefix, 0), entry)));
        old.edit(prefix, 0, manifest -> manifest.clearEntries().setLogStartOffset(20));
        for (int steps = 0; steps < 40; steps += 2) {
            BackupWorld next = old.successor();
            next.request(consistent().setExecute(true));
            for (int i = 0; i < steps; i++) {
                next.step();
            }
            next.failOver();
            next.pass(1000);

            assertThat(next.manifest(next.topic("a-repartition").remotePrefix(), 0)
                            .getEndOffset())
                    .isEqualTo(15);
            assertThat(next.offsetsOf("count")).containsEntry("a-repartition:0", 5L);
        }
    }

    @Test
    void shouldReportRecordsThatExpiredAfterThePoint() {
        old.edit(orders(), 0, manifest -> manifest.removeEntries(0).setLogStartOffset(50));
        BackupWorld next = old.successor();

        assertThat(next.restore(consistent()).getNotesList())
                .asString()
                .contains("restored empty", "billing skips 25 offsets");
        assertThat(next.offsetsOf("billing")).containsEntry("orders:0", 50L);
    }

    @Test
    void shouldNotTakeAnUncutTopicForAConsistentOne() {
        orders();
        BackupWorld next = old.successor();
        next.restore(RestoreTopicsRequest.newBuilder().setAll(true));

        assertRefused(ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS, "other options", () -> next.restore(consistent()));
        assertRefused(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "replaces",
                () -> next.restore(consistent().setAll(true)));
    }
}
