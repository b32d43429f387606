// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.NewTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.ToIntBiFunction;

/**
 * Applies {@code controller_mutation_rate} to the topics of one request (KIP-599). A topic is admitted while the client has no debt, however
 * many partitions it has, and is charged before it reaches the controller. One that then fails is refunded. A dry run is free.
 */
record MutationQuota(AdminContext context, Caller caller, boolean validateOnly) {

    /** A request can name any number, and the controller refuses an absurd one. The charge is corrected when the result is known. */
    private static final int ADVANCE_MAX = 10_000;

    Authorized<List<NewTopic>, List<CreateTopicResult>> creation(
            Authorized<List<NewTopic>, List<CreateTopicResult>> operation) {
        return limit(
                operation,
                (image, topic) -> image.topic(topic.getName()).isPresent()
                        ? 0
                        : Math.max(1, Math.max(TopicDefaults.partitions(image, topic), topic.getAssignmentsCount())),
                (result, expected) -> result.hasError() ? 0 : result.getPartitions(),
                (topic, error) -> TopicAdmin.notCreated(topic.getName(), error));
    }

    Authorized<List<MorePartitions>, List<CreatePartitionsResult>> extension(
            Authorized<List<MorePartitions>, List<CreatePartitionsResult>> operation) {
        return limit(
                operation,
                (image, more) -> image.topic(more.getName())
                        .filter(topic ->
                                more.getPartitions() > topic.partitions().size())
                        .map(topic -> more.getPartitions() - topic.partitions().size())
                        .orElse(0),
                (result, expected) -> result.hasError() ? 0 : expected,
                TopicAdmin::notExtended);
    }

    Authorized<List<String>, List<DeleteTopicResult>> deletion(
            Authorized<List<String>, List<DeleteTopicResult>> operation) {
        return limit(
                operation,
                (image, name) -> image.topic(name)
                        .map(topic -> topic.partitions().size())
                        .orElse(0),
                (result, expected) -> result.hasError() ? 0 : expected,
                TopicAdmin::topicNotDeleted);
    }

    /**
     * @param expected the partitions that an item would create or delete; 0 if it is bound to fail with an error of its own
     * @param actual the partitions that it did create or delete, given its result and the expected number
     */
    private <I, R> Authorized<List<I>, List<R>> limit(
            Authorized<List<I>, List<R>> operation,
            ToIntBiFunction<MetadataImage, I> expected,
            ToIntBiFunction<R, Integer> actual,
            BiFunction<I, Error, R> refused) {
        if (validateOnly || caller.quota(QuotaType.MUTATION) == null) {
            return operation;
        }
        return items -> {
            MetadataImage image = context.image().get();
            List<R> results = new ArrayList<>();
            List<Admitted<I>> admitted = new ArrayList<>();
            for (int i = 0; i < items.size(); i++) {
                I item = items.get(i);
                int partitions = expected.applyAsInt(image, item);
                int waitMillis = partitions == 0 || caller.isMutationDebtPermitted() ? 0 : caller.mutated(0);
                if (waitMillis > 0) {
                    results.add(refused.apply(item, caller.quotaExceeded(QuotaType.MUTATION, waitMillis)));
                } else {
                    caller.mutated(Math.min(partitions, ADVANCE_MAX));
                    admitted.add(new Admitted<>(item, i, partitions));
                }
            }
            if (admitted.isEmpty()) {
                return CompletableFuture.completedFuture(results);
            }
            // If the whole operation fails, it may still have been applied, so the charge stands.
            return operation
                    .submit(admitted.stream().map(Admitted::item).toList())
                    .thenApply(done -> {
                        for (int i = 0; i < admitted.size(); i++) {
                            int partitions = admitted.get(i).partitions();
                            caller.mutated((long) actual.applyAsInt(done.get(i), partitions)
                                    - Math.min(partitions, ADVANCE_MAX));
                            results.add(admitted.get(i).index(), done.get(i));
                        }
                        return results;
                    });
        };
    }

    /** @param index its place in the request */
    private record Admitted<I>(I item, int index, int partitions) {}
}
