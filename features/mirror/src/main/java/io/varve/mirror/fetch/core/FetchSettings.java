// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

/**
 * The sizes and intervals of the copy (X24). <i>Immutable.</i>
 *
 * @param fetchBytes the limit for one response
 * @param partitionBytes the limit for one partition in a response
 * @param maxBatchBytes the node's {@code max.batch.bytes}
 * @param maxWaitMillis how long the source holds a fetch that finds no records
 * @param tickMillis the interval of {@link FetchCore#tick}, which is also the first delay after a failure
 * @param maxRetryMillis the longest delay after repeated failures
 * @param silenceMillis a partition without a response for this long is compared with the source again (X11). It is also the interval at which the
 *     source's metadata is refreshed, and the time for which the source may withhold records that it reports.
 */
public record FetchSettings(
        int fetchBytes,
        int partitionBytes,
        int maxBatchBytes,
        int maxWaitMillis,
        int tickMillis,
        int maxRetryMillis,
        int silenceMillis) {
    public static FetchSettings forBatchesUpTo(int maxBatchBytes) {
        return new FetchSettings(8 << 20, 4 << 20, maxBatchBytes, 500, 100, 3_000, 10_000);
    }
}
