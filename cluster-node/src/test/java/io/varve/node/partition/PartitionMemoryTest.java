// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.storage.Durability;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionMemoryTest {
    @Test
    void shouldNotOfferTheControllerWhatOtherHoldersOfTheShareHaveTaken() {
        StateMemory pool = new StateMemory(32 << 20);
        PartitionMemory memory = new PartitionMemory(1, pool);
        MetadataImage image = MetadataImage.EMPTY.plus(
                new MetadataRecord.TopicRecord(new UUID(1, 1), "orders", new TreeMap<>(), Durability.FLUSHED));
        pool.open(StateShare.PARTITIONS, "mirror link old").set(5_000);

        memory.update(image, new PartitionTable());

        assertThat(memory.limitBytes()).isEqualTo(pool.limitBytes(StateShare.PARTITIONS) - 5_000);
    }
}
