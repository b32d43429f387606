// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import java.util.List;

/** Properties of a group of consecutive chunks. */
final class Chunks {
    private Chunks() {}

    static long sizeBytes(List<Chunk> group) {
        long bytes = 0;
        for (Chunk chunk : group) {
            bytes += chunk.sizeBytes();
        }
        return bytes;
    }

    /** Returns the end offset of the last chunk that compaction has removed records from, or 0 if there is none. */
    static long thinnedEnd(List<Chunk> group) {
        for (int i = group.size() - 1; i >= 0; i--) {
            if (group.get(i).isThinned()) {
                return group.get(i).endOffset();
            }
        }
        return 0;
    }
}
