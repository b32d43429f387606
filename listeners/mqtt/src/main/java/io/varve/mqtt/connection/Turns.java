// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import io.varve.broker.mqtt.device.DeviceBuffers;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The turns of one connection: the clocks, which are read once per turn, and a single timer that is moved only for an earlier deadline. */
final class Turns {
    static final long NEVER = Long.MAX_VALUE;
    static final long SECOND = 1_000_000_000;

    final Wire wire;
    long nanos;
    long wallMillis;
    private final Runnable onTimer;
    private @Nullable Future<?> timer;
    private long timerNanos = NEVER;

    Turns(Wire wire, Runnable onTimer) {
        this.wire = wire;
        this.onTimer = onTimer;
        begin();
    }

    void begin() {
        nanos = wire.nanos();
        wallMillis = wire.wallMillis();
    }

    /** Returns whether a deadline has passed. Otherwise there will be another turn by then, which has to ask again. */
    boolean reached(long deadlineNanos) {
        if (deadlineNanos > nanos) {
            wakeAt(deadlineNanos);
        }
        return deadlineNanos <= nanos;
    }

    void wakeAt(long deadlineNanos) {
        if (deadlineNanos < timerNanos) {
            cancel();
            timerNanos = deadlineNanos;
            timer = wire.schedule(this::fire, deadlineNanos - nanos);
        }
    }

    /** Returns whether a connection has held buffers for too long. The timeout shrinks under pressure, so it is checked every second. */
    boolean stalled(long sinceNanos, DeviceBuffers buffers) {
        wakeAt(nanos + SECOND);
        return nanos - sinceNanos >= buffers.stallTimeout().toNanos();
    }

    void cancel() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
        timerNanos = NEVER;
    }

    private void fire() {
        timer = null;
        timerNanos = NEVER;
        onTimer.run();
    }
}
