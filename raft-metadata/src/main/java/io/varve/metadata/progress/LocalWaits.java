// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.image.Slowness.Cause;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a node's own disks and threads show at one moment. <i>Immutable.</i>
 *
 * @param delayNanos the age of the oldest unfinished probe, even if its disk or thread is only busy
 */
public record LocalWaits(List<Wait> waits, long delayNanos) {
    public static final LocalWaits NONE = new LocalWaits(List.of(), 0);

    public LocalWaits {
        waits = List.copyOf(waits);
    }

    /** Returns the state of a storage directory whose probe has this age, and which has finished no other flush for {@code idleNanos}. */
    public static LocalWaits ofDisk(long probeNanos, long idleNanos) {
        return new LocalWaits(
                List.of(new Wait(Cause.DISK, "storage directory", Math.min(probeNanos, idleNanos))), probeNanos);
    }

    public LocalWaits plus(LocalWaits other) {
        return new LocalWaits(
                Stream.concat(waits.stream(), other.waits.stream()).toList(), Math.max(delayNanos, other.delayNanos));
    }
}
