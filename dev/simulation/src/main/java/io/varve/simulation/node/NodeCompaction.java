// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.node.config.CompactionConfig;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.JobScheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSpace;
import io.varve.storage.LogException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sets up the real {@link Compactor} for the users' topics of a simulated process. Its steps have a few batches, and its key maps hold only a few
 * keys, so that passes spill (H20). For a fifth of the time it sees a full disk, with less room than a segment may need (H16).
 */
final class NodeCompaction implements CompactionSpace {
    private static final long MILLI = 1_000_000L;
    private static final int KEYS_MAX = CompactionRequest.KEYS_MIN;

    private final Loop loop;
    private final SimRandom random;
    private long roomBytes = Long.MAX_VALUE;

    NodeCompaction(RunningNode node, Loop loop, SimRandom random, Consumer<String> count) {
        this.loop = loop;
        this.random = random;
        var config = new CompactionConfig(
                Duration.ofMillis(random.between(200, 1_200)),
                random.between(10_000, 40_000),
                CompactionRequest.KEY_MAP_BYTES_MIN);
        var compactor = new Compactor(
                config,
                node.replicas().partitions().table(),
                this,
                StateMemory.unbounded(),
                loop.clock(),
                (log, request) -> log.compaction(request.withKeysMax(KEYS_MAX)).map(pass -> new Counted(pass, count)));
        node.jobs()
                .add(
                        compactor.userTopics(),
                        Job.Kind.COMPACTION,
                        new JobScheduler.Rate(config::bytesPerSecond),
                        config.checkInterval());
        changeRoom();
    }

    private void changeRoom() {
        roomBytes = random.between(1, 5) == 1 ? random.between(0, 800) : Long.MAX_VALUE;
        loop.schedule(random.between(200, 1_200) * MILLI, this::changeRoom);
    }

    @Override
    public boolean isFull() {
        return roomBytes != Long.MAX_VALUE;
    }

    @Override
    public long reservableBytes() {
        return roomBytes;
    }

    @Override
    public @Nullable Reservation reserve(long bytes) {
        return bytes <= roomBytes ? () -> {} : null;
    }

    /** Counts the rare events of a pass that has finished. */
    private record Counted(CompactionPass pass, Consumer<String> count) implements CompactionPass {
        @Override
        public long step(long maxBytes, long nowMillis) throws LogException {
            long bytes = pass.step(maxBytes, nowMillis);
            if (isDone() && report().keys() > KEYS_MAX) {
                count.accept("compactions that spilled");
            }
            if (isDone() && report().sizes().skippedSegments() > 0) {
                count.accept("compactions that skipped a segment");
            }
            return bytes;
        }

        @Override
        public boolean isDone() {
            return pass.isDone();
        }

        @Override
        public CompactionReport report() {
            return pass.report();
        }

        @Override
        public void close() {
            pass.close();
        }
    }
}
