// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.LogException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one change of the log at a time. A completion that arrives after {@link #abandon}, or a second time, is ignored.
 * <i>Confined to the partition loop.</i>
 */
final class LogWork {
    /** Receives the failure of a change. */
    interface Failure {
        void failed(String operation, LogException.Kind kind, String detail);
    }

    private final ReplicaLog log;
    private final Consumer<Runnable> events; // runs a completion as an event of the replica
    private long generation;
    private boolean busy;

    LogWork(ReplicaLog log, Consumer<Runnable> events) {
        this.log = log;
        this.events = events;
    }

    boolean isBusy() {
        return busy;
    }

    /** Ignores the result of the running change, which is not cancelled. */
    void abandon() {
        generation++;
        busy = false;
    }

    void truncateTo(long offset, LongConsumer then, Failure failure) {
        log.truncateTo(offset, begin("truncation", then, failure));
    }

    void resetTo(long offset, @Nullable ByteBuffer producers, boolean keepsOld, LongConsumer then, Failure failure) {
        log.resetTo(offset, producers, keepsOld, begin("truncation", then, failure));
    }

    void reopen(LongConsumer then, Failure failure) {
        log.reopen(begin("reopening the log", then, failure));
    }

    void keepProducers(ByteBuffer encoded, LongConsumer then, Failure failure) {
        log.keepProducers(encoded, begin("storing the producer state", then, failure));
    }

    void replayProducers(Consumer<ProducerStates> then, Failure failure) {
        long ownGeneration = start();
        log.replayProducers(new ReplicaLog.ProducersDone() {
            @Override
            public void replayed(ProducerStates states) {
                finish(ownGeneration, () -> then.accept(states));
            }

            @Override
            public void failed(LogException.Kind kind, String detail) {
                finish(ownGeneration, () -> failure.failed("rebuilding the producer state", kind, detail));
            }
        });
    }

    private ReplicaLog.Done begin(String operation, LongConsumer then, Failure failure) {
        long ownGeneration = start();
        return new ReplicaLog.Done() {
            @Override
            public void done(long offset) {
                finish(ownGeneration, () -> then.accept(offset));
            }

            @Override
            public void failed(LogException.Kind kind, String detail) {
                finish(ownGeneration, () -> failure.failed(operation, kind, detail));
            }
        };
    }

    private long start() {
        busy = true;
        return ++generation;
    }

    private void finish(long ownGeneration, Runnable then) {
        if (busy && ownGeneration == generation) {
            busy = false;
            events.accept(then);
        }
    }
}
