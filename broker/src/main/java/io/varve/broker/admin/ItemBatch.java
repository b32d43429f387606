// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Collects the items (I) of a request that is authorized topic by topic, as Kafka's requests are: a denied topic fails alone. Each item
 * gets one result (R). <i>Confined to one thread.</i>
 */
public final class ItemBatch<I, R> {

    /** What Kafka's controller changes in one operation. */
    static final int MAX_ITEMS = 10_000;

    private final Caller caller;
    private final Operation operation;
    private final Authorized<List<I>, List<R>> run;
    private final BiFunction<I, Error, R> failed;
    private final List<I> items = new ArrayList<>();

    ItemBatch(Caller caller, Operation operation, Authorized<List<I>, List<R>> run, BiFunction<I, Error, R> failed) {
        this.caller = caller;
        this.operation = operation;
        this.run = run;
        this.failed = failed;
    }

    /**
     * Authorizes the topic, and returns the consumer of its items. Call it before any check that could reveal something about the topic.
     *
     * @throws BrokerException if the caller lacks the permission
     */
    public Consumer<I> forTopic(String name) {
        caller.require(operation, Resource.RESOURCE_TOPIC, name);
        return items::add;
    }

    /** Returns one result per item, in their order. The future fails with a {@link BrokerException} if no item has a result. */
    public CompletableFuture<List<R>> submit() {
        return items.isEmpty() ? CompletableFuture.completedFuture(List.of()) : inParts(items, run, failed);
    }

    /** Runs the items in consecutive parts. If a later part fails, the earlier results stand, and the remaining items get its error. */
    static <I, R> CompletableFuture<List<R>> inParts(
            List<I> items, Authorized<List<I>, List<R>> run, BiFunction<I, Error, R> failed) {
        if (items.size() > MAX_ITEMS) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "the request names %d topics or partitions, but the limit is %d: split it into several requests"
                            .formatted(items.size(), MAX_ITEMS)));
        }
        if (items.size() <= AdminErrors.MAX_ITEMS) {
            return run.submit(items);
        }
        List<I> rest = items.subList(AdminErrors.MAX_ITEMS, items.size());
        return run.submit(items.subList(0, AdminErrors.MAX_ITEMS))
                .thenCompose(first -> inParts(rest, run, failed)
                        .exceptionally(failure -> {
                            Error error = BrokerException.errorOf(failure);
                            return rest.stream()
                                    .map(item -> failed.apply(item, error))
                                    .toList();
                        })
                        .thenApply(more ->
                                Stream.concat(first.stream(), more.stream()).toList()));
    }
}
