// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.v1.ClusterCopy;
import io.varve.tiering.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BackupGapsTest {
    private final BackupWorld world = new BackupWorld(1);

    private ClusterCopy.Builder after(int intervals) {
        world.pass(intervals * BackupWorld.INTERVAL);
        return world.await(world.backups.assess());
    }

    private static List<String> problems(ClusterCopy.Builder copy) {
        return copy.getProblemsList().stream()
                .map(one -> (one.getReason() + " " + one.getSubject()).strip())
                .toList();
    }

    private void protect() {
        world.enableBackup();
        world.upload(world.create("orders", 1), 0, 4);
        world.ends.put("orders:0", 40L);
        assertThat(problems(after(1))).isEmpty();
    }

    @Test
    void shouldNameUntieredTopicsOnlyIfOthersAreTiered() {
        world.create("plain", 1, TieringConfigs.ENABLE, "false");
        assertThat(problems(BackupGaps.whileDisabled(world.image())))
                .containsExactly("BACKUP_DISABLED config=backup.enable");
        world.create("orders", 1);
        assertThat(problems(BackupGaps.whileDisabled(world.image()))).hasSize(2).contains("TOPIC_EXCLUDED topic=plain");
    }

    @Test
    void shouldAgeWithTheUploadsAlthoughCheckpointsAreWritten() {
        protect();
        world.create("late", 1);
        world.ends.put("late:0", 40L);
        assertThat(problems(after(1))).containsExactly("TOPIC_PENDING topic=late");
        assertThat(problems(after(7))).contains("RESTORE_POINT_OLD");
        assertThat(after(0).getNotices(0).getMessage()).contains("late:0 is not uploaded");
    }

    @Test
    void shouldReportAStoreOutageAcrossAFailoverUntilItEnds() {
        protect();
        world.store.failWith(new StoreException(StoreException.Kind.UNAVAILABLE, "the store is down"));
        assertThat(problems(after(2))).containsExactly("BACKUP_FAILING");
        world.failOver();
        assertThat(problems(after(1))).containsExactly("RESTORE_POINT_PENDING", "BACKUP_FAILING");
        assertThat(after(0).hasRestorePointAgeMs()).isFalse();
        world.store.failWith(null);
        assertThat(problems(after(2))).isEmpty();
    }

    @Test
    void shouldReportWhatACurrentPointLacks() {
        var points = new Backups.Protection(
                "w", 99_000, 0, "", "", Map.of("access", "no key"), false, Set.of(), Set.of("mailers"));
        assertThat(problems(BackupGaps.of(world.image(), points, 100_000, 60_000)))
                .containsExactly("CONSISTENT_POINT_OLD", "STATE_OMITTED", "QUEUE_PARTIAL group=mailers");
    }
}
