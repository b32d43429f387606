// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import io.varve.storage.Arrivals;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link Fetch}.
 *
 * @param partitions one for each position of the fetch, in the same order
 * @param connection identifies the connection that carried the response. It changes when the lane reconnects (X11).
 * @param onRelease returns the response's memory to the node's pool
 */
public record Fetched(List<Answer<Partition>> partitions, long connection, Runnable onRelease) {
    /**
     * @param records unchecked bytes from position to limit, on the heap. The first batch can begin before the fetch offset, and the last can be cut
     *     off. The caller may change them, and must not use them after the release.
     * @param lastStableOffset and {@code logStartOffset} are -1 if the broker does not know them
     * @param aborted empty unless the fetch was {@code readCommitted}
     * @param arrivals null unless the fetch wanted them, and the source keeps them
     */
    public record Partition(
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            ByteBuffer records,
            List<Aborted> aborted,
            @Nullable Arrivals arrivals) {}

    /** A transaction that overlaps the records and was aborted. */
    public record Aborted(long producerId, long firstOffset) {}

    /** Any thread may call it, and further calls do nothing. Until then, the response can delay those of all links of the node. */
    public void release() {
        onRelease.run();
    }
}
