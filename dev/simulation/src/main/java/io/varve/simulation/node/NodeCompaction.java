// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.replication.StableLog;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSpace;
import io.varve.storage.LogException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the users' topics of a simulated process, in steps between which anything can happen. Its key maps hold only a few keys, so that passes spill
 * (H20), and some passes get less room than a segment needs (H16).
 */
final class NodeCompaction {
    private static final long MILLI = 1_000_000L;
    private static final long STEP_BYTES = 2_000;
    private static final int KEYS_MAX = CompactionRequest.KEYS_MIN;

    private final RunningNode node;
    private final Loop loop;
    private final SimRandom random;
    private final Consumer<String> count;

    /** A full disk that has room for files of a certain size. */
    private record Room(long reservableBytes) implements CompactionSpace {
        @Override
        public boolean isFull() {
            return true;
        }

        @Override
        public @Nullable Reservation reserve(long bytes) {
            return bytes <= reservableBytes ? () -> {} : null;
        }
    }

    NodeCompaction(RunningNode node, Loop loop, SimRandom random, Consumer<String> count) {
        this.count = count;
        this.node = node;
        this.loop = loop;
        this.random = random;
        pause();
    }

    private void pause() {
        loop.schedule(random.between(200, 1_200) * MILLI, this::look);
    }

    private void look() {
        List<HostedReplica> due = node.replicas().watch().all().stream()
                .filter(replica -> replica.log().settings().compaction().enabled())
                .filter(replica -> replica.log()
                        .isCompactionDue(
                                loop.clock().ages(), replica.partition().highWatermark()))
                .toList();
        if (due.isEmpty()) {
            pause();
            return;
        }
        HostedReplica replica = random.pick(due);
        long highWatermark = replica.partition().highWatermark();
        var unused = replica.partition()
                .stableLog()
                .thenAccept(stable -> loop.post(
                        () -> stable.ifPresentOrElse(known -> begin(replica, highWatermark, known), this::pause)));
    }

    private void begin(HostedReplica replica, long highWatermark, StableLog stable) {
        var request = new CompactionRequest(
                loop.clock().ages(),
                highWatermark,
                stable.lastStableOffset(),
                id -> Arrays.stream(stable.producerIds()).anyMatch(known -> known == id),
                CompactionRequest.KEY_MAP_BYTES_MIN,
                KEYS_MAX,
                random.between(1, 5) == 1 ? new Room(random.between(0, 800)) : CompactionSpace.UNLIMITED,
                stable.horizonMax());
        long previousEndOffset = replica.log().compactedEndOffset();
        replica.log().compaction(request).ifPresentOrElse(pass -> step(replica, pass, previousEndOffset), this::pause);
    }

    private void step(HostedReplica replica, CompactionPass pass, long previousEndOffset) {
        try {
            pass.step(STEP_BYTES, loop.nowMillis());
            if (!pass.isDone()) {
                loop.schedule(random.between(1, 40) * MILLI, () -> step(replica, pass, previousEndOffset));
                return;
            }
            replica.partition().abortedRecordsRemoved(previousEndOffset); // T18
            if (pass.report().keys() > KEYS_MAX) {
                count.accept("compactions that spilled");
            }
            if (pass.report().sizes().skippedSegments() > 0) {
                count.accept("compactions that skipped a segment");
            }
        } catch (LogException e) {
            // The disk has a fault, or the log was truncated or closed. A later pass starts over.
        }
        pass.close();
        pause();
    }
}
