// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.proto.v1.Error;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** Splits the items of a request among the nodes that own them, and gathers one result per item. */
public final class Scatter {

    private Scatter() {}

    /**
     * Returns the results in the order of the items. The future never fails.
     *
     * @param call handles all items of one node, and returns one result for each
     * @param failed creates the result of an item whose call failed
     */
    public static <I, R> CompletableFuture<List<R>> gather(
            List<I> items,
            ToIntFunction<I> owner,
            BiFunction<Integer, List<I>, CompletableFuture<List<R>>> call,
            BiFunction<I, Error, R> failed) {
        Map<Integer, List<Integer>> indexesByNode = new TreeMap<>();
        for (int i = 0; i < items.size(); i++) {
            indexesByNode
                    .computeIfAbsent(owner.applyAsInt(items.get(i)), node -> new ArrayList<>())
                    .add(i);
        }
        Map<Integer, R> results = new ConcurrentSkipListMap<>();
        List<CompletableFuture<Void>> parts = new ArrayList<>();
        indexesByNode.forEach((node, indexes) ->
                parts.add(call.apply(node, indexes.stream().map(items::get).toList())
                        .thenAccept(found -> IntStream.range(0, indexes.size())
                                .forEach(k -> results.put(indexes.get(k), found.get(k))))
                        .exceptionally(failure -> {
                            Error error = BrokerException.errorOf(failure);
                            indexes.forEach(i -> results.put(i, failed.apply(items.get(i), error)));
                            return null;
                        })));
        return Futures.all(parts).thenApply(done -> List.copyOf(results.values()));
    }
}
