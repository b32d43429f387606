// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.log;

import io.varve.schemas.core.Change;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Decides and appends a node's changes one at a time (R5). <i>Thread-safe</i>; no method blocks. */
public final class ChangeWriter {
    /** How long a change may wait for its turn and for a leader. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RegistryLog log;
    private final LogTail tail;
    private final RegistryMemory memory;
    private final Executor executor;
    private final AtomicReference<CompletableFuture<Void>> lastTurn =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    /** @param executor runs the decisions */
    public ChangeWriter(RegistryLog log, LogTail tail, RegistryMemory memory, Executor executor) {
        this.log = log;
        this.tail = tail;
        this.memory = memory;
        this.executor = executor;
    }

    /**
     * Makes one attempt. It fails with OFFSET_MISMATCH if another node has written since the decision.
     *
     * @param checkDeadline runs when it is the change's turn, and throws if that is too late
     */
    public <R> CompletableFuture<R> write(Runnable checkDeadline, Function<LogTail.Copy, Change<R>> decision) {
        var turn = new CompletableFuture<Void>();
        return lastTurn.getAndSet(turn)
                .thenRunAsync(checkDeadline, executor)
                .thenCompose(due -> tail.barrier())
                .thenComposeAsync(copy -> append(copy, decision.apply(copy)), executor)
                .whenComplete((response, failure) -> turn.complete(null));
    }

    private <R> CompletableFuture<R> append(LogTail.Copy copy, Change<R> change) {
        if (change.records().isEmpty()) {
            return CompletableFuture.completedFuture(change.response());
        }
        memory.admit(change.growthBytes());
        return log.appendIf(Objects.requireNonNull(copy.topic()), change.records(), copy.endOffset())
                .thenApply(appended -> change.response());
    }
}
