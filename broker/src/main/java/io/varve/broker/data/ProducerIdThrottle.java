// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.Caller;
import io.varve.replication.producer.ProducerMemory;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Delays the producer ids of a client that causes the turnover of producers, until the node has room for them (P57). A producer that waits for its
 * id has sent nothing yet, so no batch times out. <i>Thread-safe.</i>
 *
 * @param schedule runs a task after some milliseconds
 */
public record ProducerIdThrottle(ProducerMemory memory, InstantSource clock, ObjLongConsumer<Runnable> schedule) {
    static final long PAUSE_MILLIS = 50;

    /** Completes when there is room, or else before the caller's timeout. The leaders then refuse its batches with an error that names the cause. */
    public CompletableFuture<Void> turn(Caller caller) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        long waitMillis = Math.min(caller.timeLeft().toMillis(), Caller.DEFAULT_TIMEOUT.toMillis()) * 3 / 4;
        poll(caller.applicationHash(), waitMillis, turn);
        return turn;
    }

    private void poll(int client, long leftMillis, CompletableFuture<Void> turn) {
        if (leftMillis >= PAUSE_MILLIS && memory.shouldWait(client, clock.millis())) {
            schedule.accept(() -> poll(client, leftMillis - PAUSE_MILLIS, turn), PAUSE_MILLIS);
        } else {
            turn.complete(null);
        }
    }
}
