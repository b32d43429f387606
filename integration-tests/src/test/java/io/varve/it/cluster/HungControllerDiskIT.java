// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.LoopDisk;
import io.varve.it.process.NodeFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The controller's disk blocks every write, while its process keeps sending and answering heartbeats (P65 to P67). */
@Timeout(300)
class HungControllerDiskIT {
    private static final long SEED = Long.getLong("varve.it.seed", System.nanoTime());
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, 100, 100);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int DISK_MIB = 768;
    private static final int SOME_RECORDS = 300;

    @Test
    void shouldAcceptRecordsAndMetadataChangesWhileTheControllersDiskHangs(@TempDir Path directory) throws Exception {
        LoopDisk.assumePossible();
        try (var home = ClusterOnDisks.start(directory, DISK_MIB, NodeFiles::withoutWatermarks, LOAD, SEED)) {
            LoadedCluster cluster = home.cluster();
            int hung = cluster.view().controllerId();
            LoopDisk disk = home.disks().of(hung);

            disk.freeze();
            try {
                assertWorksWithout(cluster, hung);
            } finally {
                disk.thaw();
            }

            assertThat(cluster.judge().assertPromisesKept(SEED).errorLines()).isEmpty();
        }
    }

    private static void assertWorksWithout(LoadedCluster cluster, int hung) throws Exception {
        var pauses = cluster.awaitTakeover(cluster.load().partitions(), System.nanoTime());
        System.out.printf("writes resumed after %d ms%n", Collections.max(pauses.values()) / 1_000_000);

        String healthy = cluster.nodes().files(hung % LoadedCluster.NODES + 1).bootstrap();
        try (VarveClient client = VarveClient.builder().bootstrap(healthy).build()) {
            var view = new ClusterView(client, LoadedCluster.TOPIC);
            view.await("another controller", LIMIT, Duration.ofMillis(50), () -> {
                int controller = view.controllerId();
                return controller != 0 && controller != hung;
            });
            client.admin().createTopic(NewTopic.of("created", 3, 2)).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            cluster.awaitAcknowledged(SOME_RECORDS);
            cluster.awaitTakeover(cluster.load().partitions(), System.nanoTime());

            assertThat(view.controllerId()).isNotEqualTo(hung);
            assertThat(view.leaders()).doesNotContainValue(hung);
            assertThat(cluster.nodes().isAlive(hung)).isTrue();
        }
    }
}
