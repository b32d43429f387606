// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.metadata.runtime.SteadyTimer;
import io.varve.storage.CompactionSpace;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the copies of deleted records that neither retention nor compaction reaches: those in the journal and in a log's first segment (H23). */
public final class Erasure {
    private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
    private static final Duration INTERVAL_MAX = Duration.ofMinutes(15);
    private static final int RETENTION_CHECKS = 30;

    private Erasure() {}

    /** @param compaction the thread that compacts, because both rewrite segments */
    public static void start(
            DataDirectory directory,
            CompactionSpace space,
            Duration retentionCheck,
            SteadyTimer upkeep,
            SteadyTimer compaction) {
        Duration wanted = retentionCheck.multipliedBy(RETENTION_CHECKS);
        Duration interval = wanted.compareTo(INTERVAL_MAX) < 0 ? wanted : INTERVAL_MAX;
        upkeep.every("erasing the journal", interval, () -> {
            if (directory.failure().isEmpty()) { // P36
                directory.eraseJournal();
            }
        });
        compaction.every("erasing deleted records", interval, () -> {
            for (PartitionLog log : directory.logs().values()) {
                if (!compaction.isShutdown() && directory.failure().isEmpty() && !space.isFull()) {
                    erase(log, interval, space);
                }
            }
        });
    }

    private static void erase(PartitionLog log, Duration grace, CompactionSpace space) {
        try {
            log.eraseDeleted(System.nanoTime(), grace.toNanos(), space);
        } catch (LogException e) {
            LOG.warn("log {}: could not erase its deleted records, and will try again: {}", log.id(), e.getMessage());
        }
    }
}
