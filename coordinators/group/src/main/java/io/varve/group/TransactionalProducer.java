// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.record.CoordinatorPosition;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A producer that commits offsets in its transaction.
 *
 * @param admission asks the transaction's coordinator whether the producer may write to the group's shard (T10). It is called on the group
 *     coordinator's loop and must not block. Its future must end within a bounded time, and a refusal must be a {@link CoordinatorException}.
 */
public record TransactionalProducer(long id, short epoch, Supplier<CompletableFuture<CoordinatorPosition>> admission) {}
