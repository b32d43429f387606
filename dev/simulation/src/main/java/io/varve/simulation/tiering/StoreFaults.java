// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.SimRandom;
import java.util.ArrayList;
import java.util.List;

/** Decides what is wrong with the store, for which node and when. Each seed has its own kinds of faults, and one in five has none. */
public final class StoreFaults {
    private static final long MILLI = 1_000_000L;
    private static final long BEGIN_NANOS = 2_000 * MILLI;
    private static final int ALL_NODES = 0;

    enum Kind {
        /** Calls fail at once. */
        REFUSAL,
        /** Calls fail at their deadline. */
        HANG,
        SLOWNESS,
        /** Calls take effect, and fail. */
        LOST_RESPONSES,
        /** Calls fail, and take effect up to several seconds later. */
        LATE_WRITES,
        /** Reads return bytes with a flipped bit. */
        CORRUPTION,
        /** A manifest, a page or a data object is missing. */
        MISSING_OBJECT,
        /** A process that starts uses another bucket. */
        WRONG_BUCKET
    }

    private record Window(Kind kind, int node, long fromNanos, long toNanos) {}

    private final Scheduler scheduler;
    private final TierChecks checks;
    private final SimRandom random;
    private final List<Window> windows = new ArrayList<>();
    private final long endNanos;
    private long outageNanos = Long.MAX_VALUE;
    private int lateWrites;

    StoreFaults(TierChecks checks, Scheduler scheduler, SimRandom random, Shape shape) {
        this.checks = checks;
        this.scheduler = scheduler;
        this.random = random;
        this.endNanos = shape.faultsEndNanos();
        double share = random.nextInt(5) == 0 ? 0 : 0.2 + 0.4 * random.nextDouble();
        for (Kind kind : Kind.values()) {
            for (long count = random.chance(share) ? random.between(1, 3) : 0; count > 0; count--) {
                long from = random.between(BEGIN_NANOS, endNanos);
                long to = Math.min(endNanos, from + random.logUniform(300 * MILLI, 8_000 * MILLI));
                int node = random.nextInt(3) == 0 || kind == Kind.WRONG_BUCKET
                        ? 1 + random.nextInt(shape.nodes())
                        : ALL_NODES;
                // Only a process that starts within the window is affected, so that window is long.
                windows.add(new Window(kind, node, from, kind == Kind.WRONG_BUCKET ? endNanos : to));
                if (kind == Kind.MISSING_OBJECT) {
                    scheduler.at(from, "an object is missing", () -> hide(to));
                }
            }
        }
        if (share > 0 && random.nextInt(5) == 0) {
            outageNanos = random.between(BEGIN_NANOS, endNanos);
        }
        SimRandom emptying = random.stream("emptied prefix");
        if (share > 0 && emptying.nextInt(4) == 0) {
            long from = emptying.between(BEGIN_NANOS, endNanos);
            long to = Math.min(endNanos, from + emptying.between(1_000 * MILLI, 8_000 * MILLI));
            scheduler.at(from, "a prefix is emptied", () -> emptyPrefix(to));
        }
    }

    /** Hides all objects of a partition. */
    private void emptyPrefix(long untilNanos) {
        List<TierLog> logs = checks.liveLogs().stream()
                .filter(log -> checks.backup(log) != null)
                .toList();
        if (!logs.isEmpty()) {
            TierLog log = random.pick(logs);
            String directory = BucketChecks.keyOf(log.topic.remotePrefix(), log.id.partition());
            checks.bucket.under(directory).keySet().forEach(key -> hide(key, untilNanos));
        }
    }

    private void hide(long untilNanos) {
        List<String> keys = checks.bucketChecks.referencedKeys(random.nextInt(3));
        String key = keys.isEmpty() ? null : random.pick(keys);
        if (key != null) {
            checks.count("missing objects");
            hide(key, untilNanos);
        }
    }

    private void hide(String key, long untilNanos) {
        checks.bucketChecks.hiding(key);
        checks.bucket.setHidden(key, true);
        scheduler.at(untilNanos, "the object is back", () -> checks.bucket.setHidden(key, false));
    }

    boolean has(Kind kind, int node) {
        long now = scheduler.now();
        if (kind == Kind.HANG && now >= outageNanos) {
            return true;
        }
        for (Window window : windows) {
            if (window.kind == kind
                    && (window.node == ALL_NODES || window.node == node)
                    && now >= window.fromNanos
                    && now < window.toNanos) {
                return true;
            }
        }
        return false;
    }

    /** Whether the store hangs until {@link #endOutage}, which is after all other faults have ended. */
    public boolean hasLastingOutage() {
        return outageNanos != Long.MAX_VALUE;
    }

    public void endOutage() {
        outageNanos = Long.MAX_VALUE;
    }

    /** Applies a write whose caller has been told that it failed. */
    void later(long nanos, String key, Runnable write) {
        lateWrites++;
        scheduler.at(scheduler.now() + nanos, 0, "late write", key, () -> {
            lateWrites--;
            write.run();
        });
    }

    boolean haveEnded() {
        return scheduler.now() >= endNanos && !hasLastingOutage() && lateWrites == 0;
    }
}
