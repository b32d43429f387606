// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Keeps a leader from removing the records that a restore point is about to copy (O28). <i>Confined to the partition loop</i>, except for {@link #offset}. */
final class BackupPin {
    private static final long PIN_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);
    private static final long TRIM_DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final Readers source;
    private final List<Runnable> trims = new ArrayList<>(0);
    private volatile long offset = LocalLog.NOT_PINNED; // volatile: written by the loop, read by uploads
    private long beganNanos;
    private long version;

    BackupPin(Readers source) {
        this.source = source;
    }

    long offset() {
        return offset;
    }

    /** Pins the log at its last stable offset, or extends the pin. */
    void hold(int millis) {
        long now = source.loop().nowNanos();
        if (offset == LocalLog.NOT_PINNED) {
            offset = source.lastStableOffset();
            beganNanos = now;
        }
        long held = ++version;
        long leftNanos = Math.max(0, PIN_NANOS_MAX - (now - beganNanos));
        source.loop().schedule(Math.min(TimeUnit.MILLISECONDS.toNanos(millis), leftNanos), () -> {
            if (version == held) {
                release();
            }
        });
    }

    void release() {
        offset = LocalLog.NOT_PINNED;
        trims.forEach(source.loop()::post);
        trims.clear();
    }

    /** Runs a trim when the log is not pinned, or when it has waited long enough. */
    void admit(Runnable trim) {
        if (offset == LocalLog.NOT_PINNED) {
            trim.run();
            return;
        }
        trims.add(trim);
        source.loop().schedule(TRIM_DELAY_NANOS_MAX, () -> {
            if (trims.remove(trim)) {
                trim.run();
            }
        });
    }
}
