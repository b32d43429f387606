// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.FaultClass;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What became of one run. <i>Immutable.</i>
 *
 * @param failure null if nothing was violated
 * @param traceHash equal for equal runs
 */
public record SeedResult(@Nullable Failure failure, Stats stats, long traceHash) {
    /**
     * A violated invariant.
     *
     * @param step number of the event after which it was seen
     * @param invariant its name, {@code I3} for example
     * @param lastEvents as text, oldest first
     */
    public record Failure(long step, String invariant, String text, List<String> lastEvents) {}

    /**
     * Counts of one run.
     *
     * @param virtualNanos how far the run got
     * @param elections of partition leaders
     * @param truncations because logs had diverged
     * @param pressure how often somebody was told to wait
     * @param hasLoss whether a permitted loss gave up committed records
     * @param faults those that happened
     */
    public record Stats(
            long events,
            long virtualNanos,
            Traffic traffic,
            long elections,
            long truncations,
            Pressure pressure,
            boolean hasLoss,
            Map<FaultClass, Integer> faults) {
        public int faultCount() {
            return faults.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    /**
     * What the clients and the checks did.
     *
     * @param counts the counters of each subject, by their names in the report. The counters "X checked" and "X exempted" form an exempted share.
     */
    public record Traffic(long acknowledgedBatches, Map<String, Map<String, Long>> counts) {
        public static final Traffic NONE = new Traffic(0, Map.of());
    }

    /** How often leaders waited for push credit, and how many messages a full queue refused. */
    public record Pressure(long creditWaits, long busy) {
        public static final Pressure NONE = new Pressure(0, 0);
    }

    /** The same run, but for what was found after its end. */
    public SeedResult failed(String invariant, String text) {
        return new SeedResult(new Failure(stats.events(), invariant, text, List.of()), stats, traceHash);
    }

    public boolean isOk() {
        return failure == null;
    }
}
