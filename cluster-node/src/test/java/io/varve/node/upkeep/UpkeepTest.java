// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.Generations;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UpkeepTest {
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final Ages NOW = Ages.at(10 * DAY);

    @Test
    void shouldKeepStrayLogsForADayUnlessTheDiskIsFull() {
        assertThat(Upkeep.strayCutoff(NOW, DiskWatch.State.SOFT, MetadataImage.EMPTY))
                .isEqualTo(9 * DAY);
        assertThat(Upkeep.strayCutoff(NOW, DiskWatch.State.FULL, MetadataImage.EMPTY))
                .isGreaterThan(10 * DAY);
    }

    @Test
    void shouldKeepStrayLogsOnAFullDiskIfARecoveryMayHaveLostTheirTopic() {
        MetadataImage recovered = Generations.next(MetadataImage.EMPTY);

        assertThat(Upkeep.strayCutoff(NOW, DiskWatch.State.FULL, recovered)).isEqualTo(9 * DAY);
    }
}
