// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.broker.error.Futures;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceGroup;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Finds the coordinators of groups, remembers them, and asks them. <i>Confined to the link's thread.</i> */
final class GroupCalls {
    private static final int GROUPS_PER_REQUEST = 50;

    /** This is twice the number of groups that a link may copy. */
    private static final int COORDINATORS_MAX = 20_000;

    private final Router router;
    private final Map<String, Integer> coordinators = new HashMap<>();

    GroupCalls(Router router) {
        this.router = router;
    }

    CompletableFuture<Answer<List<SourceGroup>>> list() {
        return router.refreshBrokers().thenCompose(refreshed -> {
            if (!refreshed.isOk()) {
                return CompletableFuture.completedFuture(Answer.failed(refreshed.failure()));
            }
            var budget = new Batches.Budget();
            var lists = router.cluster().brokers().stream()
                    .map(broker -> router.send(broker.broker(), GroupRequests.list(budget)))
                    .toList();
            return Futures.all(lists).thenApply(answers -> {
                if (answers.isEmpty()) {
                    return Failures.omitted("the brokers"); // The source file changed after the refresh.
                }
                Map<String, SourceGroup> all = new TreeMap<>(); // Two brokers list a group while its coordinator moves.
                for (var list : answers) {
                    if (!list.isOk()) {
                        return list;
                    }
                    list.value().forEach(group -> all.put(group.name(), group));
                }
                return Answer.of(List.copyOf(all.values()));
            });
        });
    }

    CompletableFuture<Map<String, Answer<Integer>>> members(Collection<String> groups) {
        return atCoordinators(groups, (broker, own) -> members(broker, own, 0));
    }

    /** Asks for the groups as one type, and then for the remaining groups as the next type. */
    private CompletableFuture<Map<String, Answer<Integer>>> members(int broker, List<String> groups, int type) {
        if (groups.isEmpty() || type == GroupRequests.MEMBERS_BY_TYPE.size()) {
            return CompletableFuture.completedFuture(Batches.each(groups, group -> Answer.of(0)));
        }
        var request = GroupRequests.MEMBERS_BY_TYPE.get(type);
        return Batches.<String, Integer>split(
                        groups,
                        GROUPS_PER_REQUEST,
                        GroupRequests::subject,
                        part -> router.send(broker, request.apply(part)))
                .thenCompose(answers -> {
                    List<String> others = answers.entrySet().stream()
                            .filter(entry -> entry.getValue().isOk()
                                    ? entry.getValue().value() == GroupRequests.OTHER_TYPE
                                    : type > 0 && entry.getValue().failedAs(Reason.UNSUPPORTED))
                            .map(Map.Entry::getKey)
                            .toList();
                    return members(broker, others, type + 1).thenApply(rest -> {
                        answers.putAll(rest);
                        return answers;
                    });
                });
    }

    CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            Collection<String> groups, boolean requireStable) {
        var budget = new Batches.Budget();
        return atCoordinators(
                groups,
                (broker, own) -> batchedIfSupported(
                        broker,
                        own,
                        GroupRequests.FETCH_OFFSETS,
                        (part, batched) -> GroupRequests.committedOffsets(part, batched, requireStable, budget)));
    }

    CompletableFuture<Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(Collection<String> groups) {
        var budget = new Batches.Budget();
        return atCoordinators(
                groups,
                (broker, own) -> Batches.split(
                        own,
                        GROUPS_PER_REQUEST,
                        GroupRequests::subject,
                        part -> router.send(broker, GroupRequests.shareStartOffsets(part, budget))));
    }

    private <V> CompletableFuture<Map<String, Answer<V>>> atCoordinators(
            Collection<String> groups,
            BiFunction<Integer, List<String>, CompletableFuture<Map<String, Answer<V>>>> ask) {
        if (coordinators.size() > COORDINATORS_MAX) {
            coordinators.clear();
        }
        Map<String, Answer<Integer>> brokers =
                Batches.each(groups, group -> Answer.of(coordinators.getOrDefault(group, Router.ANY)));
        List<String> unknown = brokers.keySet().stream()
                .filter(group -> !coordinators.containsKey(group))
                .toList();
        return batchedIfSupported(Router.ANY, unknown, GroupRequests.FIND_COORDINATORS, GroupRequests::coordinators)
                .thenCompose(found -> {
                    found.forEach((group, broker) -> {
                        brokers.put(group, broker);
                        if (broker.isOk()) {
                            coordinators.put(group, broker.value());
                        }
                    });
                    return Batches.byBroker(brokers, ask);
                })
                .thenApply(answers -> {
                    answers.forEach((group, answer) -> {
                        if (!answer.isOk() && !answer.failedAs(Reason.UNSTABLE_OFFSETS)) {
                            coordinators.remove(group);
                        }
                    });
                    return answers;
                });
    }

    private <V> CompletableFuture<Map<String, Answer<V>>> batchedIfSupported(
            int broker,
            List<String> groups,
            Request.Api<?> batchedApi,
            BiFunction<List<String>, Boolean, Request<?, Map<String, Answer<V>>>> request) {
        if (groups.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return router.versions(broker).thenCompose(versions -> {
            if (!versions.isOk()) {
                return CompletableFuture.completedFuture(
                        Batches.each(groups, group -> Answer.<V>failed(versions.failure())));
            }
            boolean batched = versions.value().choose(batchedApi) != Versions.NONE;
            return Batches.<String, V>split(
                    groups,
                    batched ? GROUPS_PER_REQUEST : 1,
                    GroupRequests::subject,
                    part -> router.send(broker, request.apply(part, batched)));
        });
    }
}
