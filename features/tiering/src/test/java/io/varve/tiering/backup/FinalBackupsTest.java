// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.v1.RestoreTopicsRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** O28 */
class FinalBackupsTest {
    private final BackupWorld world = new BackupWorld(1);
    private final RemotePrefix prefix = world.create("orders", 1);

    @Test
    void shouldWaitForTheUploadAndKeepTheLatestOffsets() {
        world.pass(1000);
        world.ends.put("orders:0", 10L);
        world.commit("billing", "orders", 0, 7);
        var lacking = begin();
        world.pass(1000);
        assertThat(lacking).isNotDone();

        world.upload(prefix, 0, 1);
        assertThat(world.await(lacking)).isEmpty();
        world.delete("orders");
        world.groups.clear();
        world.restore(RestoreTopicsRequest.newBuilder().addTopics("orders"));

        assertThat(world.offsetsOf("billing")).containsEntry("orders:0", 7L);
    }

    @Test
    void shouldSayWhichRecordsAndOffsetsAreMissingWhenTheTimeIsUp() {
        world.upload(prefix, 0, 1);
        world.ends.put("orders:0", 1001L);
        world.areCoordinatorsDown = true;

        assertThat(world.await(begin()).get("orders"))
                .contains("partition 0 lacks the offsets 10 to 1000", "committed offsets may be missing");
    }

    @Test
    void shouldNotTakeAPartitionWithoutALeaderForAnEmptyOne() {
        world.ends.put("orders:0", BackupPort.UNKNOWN);

        assertThat(world.await(begin()).get("orders")).contains("partition 0 may lack its latest records");
    }

    private CompletableFuture<Map<String, String>> begin() {
        return world.backups.beforeDeletion(List.of(world.topic("orders")), Duration.ofSeconds(3));
    }
}
