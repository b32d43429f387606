// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.rewrite;

import io.varve.storage.CompactionSpace;
import java.util.ArrayList;
import java.util.List;

/** The disk space that is reserved for one growing file (H16). <i>Confined to one thread at a time.</i> */
public final class ReservedSpace {
    private final CompactionSpace space;
    private final List<CompactionSpace.Reservation> parts = new ArrayList<>();
    private long sizeBytes;
    private long usedBytes;

    public ReservedSpace(CompactionSpace space) {
        this.space = space;
    }

    /** Reserves what is missing for a file of this size. Returns false, and changes nothing, if the disk has no room for it. */
    public boolean growTo(long totalBytes) {
        if (totalBytes > sizeBytes) {
            CompactionSpace.Reservation part = space.reserve(totalBytes - sizeBytes);
            if (part == null) {
                return false;
            }
            parts.add(part);
            sizeBytes = totalBytes;
        }
        return true;
    }

    /** Counts bytes that are about to be written, and works like {@link #growTo} if they exceed the reservation. */
    boolean add(long bytes) {
        usedBytes += bytes;
        return growTo(usedBytes);
    }

    /** Releases the space. Idempotent. */
    public void release() {
        parts.forEach(CompactionSpace.Reservation::close);
        parts.clear();
        sizeBytes = 0;
    }
}
