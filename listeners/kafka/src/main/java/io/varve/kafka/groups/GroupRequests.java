// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.broker.error.Futures;
import io.varve.group.machine.KafkaCaller;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.TopicImage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Helpers for the handlers of group requests. */
final class GroupRequests {

    private GroupRequests() {}

    static KafkaCaller caller(Call call) {
        return new KafkaCaller(call.caller().asGroupClient(), call.key(), call.version());
    }

    static void requireId(String group) {
        if (group == null || group.isEmpty()) {
            throw Errors.INVALID_GROUP_ID.exception("a group id must not be empty");
        }
    }

    /** Fails the response if the operation fails. The response waits for other members, and would otherwise never complete. */
    static void failWith(CompletableFuture<?> operation, CompletableFuture<?> answer) {
        var unused = operation.whenComplete((done, failure) -> {
            if (failure != null) {
                answer.completeExceptionally(failure);
            }
        });
    }

    /** Returns one result per group. A group that is denied, or whose operation fails, gets its error without affecting the others. */
    static <G, A> CompletableFuture<List<A>> each(
            List<G> groups, Function<G, CompletableFuture<A>> operation, BiFunction<G, Errors, A> failed) {
        return Futures.all(groups.stream()
                .map(group -> CompletableFuture.completedFuture(group)
                        .thenCompose(operation)
                        .exceptionally(failure -> failed.apply(group, Codes.error(failure))))
                .toList());
    }

    /** As in Kafka, one hidden topic hides the whole group. */
    static void requireVisible(Call call, Stream<String> topics) {
        if (!topics.allMatch(topic -> MetadataQueries.isVisible(call.caller(), topic))) {
            throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
        }
    }

    /** Returns empty for an unknown id. Such a topic needs no permission, because the coordinator reports it as unknown. */
    static Optional<String> topicName(Broker broker, boolean byId, String name, Uuid id) {
        return byId ? broker.image().get().topic(Ids.ours(id)).map(TopicImage::name) : Optional.of(name);
    }

    static <T> List<T> concat(List<T> answered, List<T> denied) {
        return denied.isEmpty()
                ? answered
                : Stream.concat(answered.stream(), denied.stream()).toList();
    }
}
