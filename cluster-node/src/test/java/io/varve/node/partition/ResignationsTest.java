// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.RejectReason;
import io.varve.replication.port.Resignation;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ResignationsTest {
    private static final LogId LOG = new LogId(new UUID(1, 2), 0);
    private static final long MILLI = 1_000_000;

    private final Resignations resignations =
            new Resignations(Runnable::run, (replica, report) -> new CompletableFuture<>(), (replica, why) -> {});

    private boolean admits(int epoch, boolean reopened, long millis) {
        return resignations.admits(
                LOG, new Resignation(epoch, RejectReason.DISK_FULL, "", reopened, false), millis * MILLI);
    }

    @Test
    void shouldElectAReplicaThatKeepsFailingOnlyAfterGrowingPauses() {
        List<Long> elections = new ArrayList<>();
        for (long millis = 0; millis < 30_000; millis += 10) {
            if (admits(elections.size(), true, millis)) {
                elections.add(millis);
            }
        }
        assertThat(elections).containsExactly(0L, 1000L, 3000L, 7000L, 15_000L, 23_000L);
    }

    @Test
    void shouldDelayNeitherAHandOverNorARepeatedReport() {
        assertThat(admits(1, true, 0)).isTrue();
        assertThat(admits(1, true, 1)).isTrue();
        assertThat(admits(2, false, 2)).isTrue();
        assertThat(admits(2, true, 3)).isFalse();
    }

    @Test
    void shouldForgetTheFailuresOfAReplicaThatHasRecovered() {
        admits(1, true, 0);
        admits(2, true, 1000);
        assertThat(admits(3, true, 100_000)).isTrue();
        assertThat(admits(4, true, 101_000)).isTrue();
    }
}
