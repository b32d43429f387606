// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.LoopClock;
import io.varve.storage.DataDirectory;
import io.varve.storage.ErasurePass;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Walks the logs, and removes the deleted records that share a log's first segment with remaining ones. */
public final class Erasure implements Job {

    private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);

    private static final Duration INTERVAL_MAX = Duration.ofMinutes(15);
    private static final int RETENTION_CHECKS = 30;

    /** As much as a leader accepts with acks=all before it is committed. */
    private static final long SHRINK_BYTES_MAX = 64 << 20;

    private interface Passes {
        Optional<ErasurePass> begin(PartitionLog log) throws LogException;
    }

    private final DataDirectory directory;
    private final Duration interval;
    private final Passes passes;
    private @Nullable Iterator<PartitionLog> left;
    private @Nullable ErasurePass pass;

    private Erasure(DataDirectory directory, Duration interval, Passes passes) {
        this.directory = directory;
        this.interval = interval;
        this.passes = passes;
    }

    /** Returns how often the journal and the first segments are checked for deleted records (H23). */
    public static Duration interval(Duration retentionCheck) {
        Duration wanted = retentionCheck.multipliedBy(RETENTION_CHECKS);
        return wanted.compareTo(INTERVAL_MAX) < 0 ? wanted : INTERVAL_MAX;
    }

    /** H23: removes those that neither retention nor compaction would reach. */
    public static Erasure byDeadline(DataDirectory directory, Duration interval, LoopClock clock) {
        return new Erasure(directory, interval, log -> log.eraseDeleted(clock.nanoTime(), interval.toNanos()));
    }

    /** H15: a full disk leaves a few uncommitted records at the end of each log, which nothing may delete, and which would keep their segment. */
    public static Erasure forSpace(DataDirectory directory, Duration interval) {
        return new Erasure(directory, interval, log -> log.shrinkFirstSegment(SHRINK_BYTES_MAX));
    }

    @Override
    public Progress step(long maxBytes) {
        Iterator<PartitionLog> logs = left == null ? directory.logs().values().iterator() : left;
        left = logs;
        while (pass != null || logs.hasNext()) {
            try {
                pass = pass == null ? passes.begin(logs.next()).orElse(null) : pass;
                if (pass != null && !pass.isDone()) {
                    return new Moved(pass.step(maxBytes), 0);
                }
            } catch (LogException e) { // The log reports its own failures and damage.
                LOG.info("could not remove deleted records, and will try again: {}", e.getMessage());
            } catch (RuntimeException e) {
                closePass();
                throw e;
            }
            closePass();
        }
        left = null;
        return new Completed(0, interval);
    }

    private void closePass() {
        if (pass != null) {
            pass.close();
            pass = null;
        }
    }

    @Override
    public void suspend() {
        closePass();
        left = null;
    }
}
