// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.NodeClock;
import java.util.Objects;

/** The earliest and the latest time by which a node may judge the age of a record. */
final class ClockBounds {
    /** K3: a node may use its own clock if that is within a second of the cluster time. */
    private static final long AGREEMENT_MILLIS = 1_000;

    private final TierChecks.Clocks clocks;
    private final boolean hasClusterTime;
    private final long commonJumpNanos;
    private final boolean isCommonJumpForward;

    ClockBounds(TierChecks.Clocks clocks, FaultPlan plan) {
        this.clocks = clocks;
        this.hasClusterTime = plan.shape().clocks();
        this.commonJumpNanos = plan.commonJumpNanos();
        this.isCommonJumpForward = plan.faults().stream()
                .anyMatch(fault -> fault.what() == FaultClass.WALL_JUMP
                        && fault.atNanos() == commonJumpNanos
                        && fault.amount() > 0);
    }

    /** With the cluster time, a wrong minority changes nothing, and a jump of all clocks at most doubles the speed of aging (K3, K5). */
    long latestMillis() {
        if (hasClusterTime) {
            long sinceJumpMillis = Math.max(0, clocks.scheduler().now() - commonJumpNanos) / 1_000_000;
            return clocks.trueMillis().getAsLong() + AGREEMENT_MILLIS + sinceJumpMillis;
        }
        return clocks.nodes().values().stream()
                .mapToLong(NodeClock::latestWallMillis)
                .reduce(0, Math::max);
    }

    /** Returns the true time of a timestamp. Markers carry the cluster time, and age normally while all clocks are a year ahead (K5). */
    static long withoutJump(long timestampMillis, long nowMillis) {
        return timestampMillis > nowMillis + FaultPlanner.YEAR_MILLIS / 2
                ? timestampMillis - FaultPlanner.YEAR_MILLIS
                : timestampMillis;
    }

    long earliestMillis() {
        return clocks.nodes().keySet().stream().mapToLong(this::earliestMillis).reduce(Long.MAX_VALUE, Math::min);
    }

    long earliestMillis(int node) {
        return hasClusterTime
                ? clocks.trueMillis().getAsLong()
                : Objects.requireNonNull(clocks.nodes().get(node)).earliestWallMillis();
    }

    /** Whether a node may have marked a removal with a time that now lies in the future. */
    boolean haveJumped() {
        return hasClusterTime ? isCommonJumpForward : earliestMillis() < latestMillis();
    }
}
