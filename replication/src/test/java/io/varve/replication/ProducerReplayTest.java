// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchHeader;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.StorageException;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProducerReplayTest {
    private static final int BATCHES = 6;

    @Test
    void shouldFindEveryWrongBitOfAHeaderThatWouldChangeWhatIsKnownOfProducers() throws Exception {
        SimFs files = new SimFs(1);
        Path root = Path.of("/data");
        LogId id = new LogId(new UUID(1, 1), 0);
        DataDirectory.format(
                files,
                root,
                new DirectoryIdentity(new UUID(2, 2), 1, new UUID(3, 3), DirectoryIdentity.FORMAT_VERSION));
        try (DataDirectory directory = DataDirectory.open(files, root, DirectorySettings.of(Runnable::run))) {
            PartitionLog log = directory.create(id, LogSettings.DEFAULT);
            for (int i = 0; i < BATCHES; i++) {
                Chunk batch = TestBatches.idempotent(i % 2, 0, i / 2 * 3, 3);
                batch.assign(3L * i, 1);
                log.stage(batch);
            }
            log.flush().join();
            Path segment = root.resolve("logs").resolve(id.toString()).resolve("0".repeat(20) + ".log");
            ProducerStates right = ProducerReplay.of(log, "t-0", 0, true);
            assertThat(right.size()).isEqualTo(2);

            for (long at = 0; at < log.sizeBytes(); at += log.sizeBytes() / BATCHES) {
                for (long bit = 8 * (at + BatchHeader.ATTRIBUTES_AT); bit < 8 * (at + BatchHeader.SIZE_BYTES); bit++) {
                    files.flipBit(segment, bit);
                    try {
                        assertThat(ProducerReplay.of(log, "t-0", 0, true).sameAs(right))
                                .as("with bit %d", bit)
                                .isTrue();
                    } catch (StorageException e) {
                        assertThat(e.kind()).isEqualTo(StorageException.Kind.DAMAGED);
                    }
                    files.flipBit(segment, bit);
                }
            }

            files.flipBit(segment, 8 * log.sizeBytes() - 1);
            assertThat(ProducerReplay.of(log, "t-0", 0, false).sameAs(right))
                    .as("the only copy goes on")
                    .isTrue();
        }
    }
}
