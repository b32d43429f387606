// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Locale;

/**
 * Why the controller marked a node as slow (P51). <i>Immutable.</i>
 *
 * @param latencyMicros the median duration of its flushes or round trips when it was marked
 * @param baselineMicros the duration on other nodes with which that was compared
 * @param sinceMillis when it was marked, on the controller's wall clock
 * @param stalledPart the part that made no progress at all for {@code latencyMicros} (P65), or empty if the node is only slow
 */
public record Slowness(Cause cause, long latencyMicros, long baselineMicros, long sinceMillis, String stalledPart) {
    /** What is slow. A thread or the metadata can only be stalled. */
    public enum Cause {
        DISK,
        LINK,
        THREAD,
        METADATA
    }

    public Slowness(Cause cause, long latencyMicros, long baselineMicros, long sinceMillis) {
        this(cause, latencyMicros, baselineMicros, sinceMillis, "");
    }

    public static Slowness ofStall(Cause cause, String part, long waitNanos) {
        return new Slowness(cause, waitNanos / 1000, 0, 0, part);
    }

    public boolean isStall() {
        return !stalledPart.isEmpty();
    }

    public Slowness since(long millis) {
        return new Slowness(cause, latencyMicros, baselineMicros, millis, stalledPart);
    }

    /** Returns a sentence for operators. */
    public String describe(int nodeId) {
        if (isStall()) {
            return String.format(
                    Locale.ROOT,
                    "node %d stalled: its %s made no progress for %.1f s while other nodes worked",
                    nodeId,
                    stalledPart,
                    latencyMicros / 1e6);
        }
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
