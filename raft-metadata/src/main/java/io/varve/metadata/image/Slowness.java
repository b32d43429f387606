// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Locale;

/**
 * Why the controller marked a node as slow (P51). <i>Immutable.</i>
 *
 * @param latencyMicros the median duration of its flushes or round trips when it was marked
 * @param baselineMicros the duration on other nodes with which that was compared
 * @param sinceMillis when it was marked, on the controller's wall clock
 */
public record Slowness(Cause cause, long latencyMicros, long baselineMicros, long sinceMillis) {
    /** What is slow. */
    public enum Cause {
        DISK,
        LINK
    }

    public Slowness since(long millis) {
        return new Slowness(cause, latencyMicros, baselineMicros, millis);
    }

    /** Returns a sentence for operators. */
    public String describe(int nodeId) {
        String what = cause == Cause.DISK ? "disk: a flush" : "network link: a round trip";
        return String.format(
                Locale.ROOT,
                "node %d has a slow %s took %.0f ms, against %.1f ms on other nodes",
                nodeId,
                what,
                latencyMicros / 1e3,
                baselineMicros / 1e3);
    }
}
