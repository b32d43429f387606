// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.VarveException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Collects the outcomes of the sender's turn, and passes them to the callback thread in one hand-off. <i>Confined to the
 * sender's thread.</i>
 */
final class Completions {
    private record Completion(
            RecordBatch batch,
            long baseOffset,
            long logAppendTimeMs,
            @Nullable VarveException error) {}

    private final Callbacks callbacks;
    private final ProducerBuffer budget;
    private final Set<RecordBatch> incomplete;
    private final AtomicInteger unreportedTurns = new AtomicInteger();
    private List<Completion> collected = new ArrayList<>();

    Completions(Callbacks callbacks, ProducerBuffer budget, Set<RecordBatch> incomplete) {
        this.callbacks = callbacks;
        this.budget = budget;
        this.incomplete = incomplete;
    }

    void stored(RecordBatch batch, long baseOffset, long logAppendTimeMs) {
        collected.add(new Completion(batch, baseOffset, logAppendTimeMs, null));
        batch.settled.complete(null);
    }

    void failed(RecordBatch batch, VarveException error) {
        collected.add(new Completion(batch, -1, -1, error));
        batch.settled.complete(null);
    }

    void endOfTurn() {
        if (collected.isEmpty()) {
            return;
        }
        List<Completion> turn = collected;
        collected = new ArrayList<>();
        // A blocking send is woken from here, unless it would overtake the callbacks of earlier records.
        if (unreportedTurns.getAndIncrement() > 0 || hasCallbacks(turn)) {
            callbacks.run(() -> report(turn));
        } else {
            report(turn);
        }
    }

    private static boolean hasCallbacks(List<Completion> turn) {
        for (Completion completion : turn) {
            if (completion.batch.hasCallbacks()) {
                return true;
            }
        }
        return false;
    }

    private void report(List<Completion> turn) {
        // Memory is released before the callbacks run, because they may send, but no earlier, or they would pile up.
        long freedBytes = 0;
        for (Completion completion : turn) {
            completion.batch.origin.addToShare(-completion.batch.reservedBytes);
            if (completion.batch.leave()) {
                freedBytes += completion.batch.reservedBytes;
            }
        }
        budget.release(freedBytes);
        for (Completion completion : turn) {
            if (completion.error == null) {
                completion.batch.complete(completion.baseOffset, completion.logAppendTimeMs);
            } else {
                completion.batch.fail(completion.error);
            }
            incomplete.remove(completion.batch);
        }
        unreportedTurns.decrementAndGet();
    }
}
