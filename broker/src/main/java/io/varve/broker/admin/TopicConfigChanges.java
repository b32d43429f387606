// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.proto.v1.TopicConfigResult;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Validates and applies a change to the configs of one topic. */
final class TopicConfigChanges {

    /** Far more than there are configs. The bound exists because a refused change is written to the metadata log too. */
    private static final int MAX_NAMES = 100;

    private TopicConfigChanges() {}

    /** Never fails: the result has the error. */
    static CompletableFuture<TopicConfigResult> alter(
            AdminContext context, Caller caller, TopicConfigChange change, boolean validateOnly) {
        String name = change.getTopic();
        SortedMap<String, String> set = new TreeMap<>(change.getSetMap());
        set.replaceAll(TopicConfigCatalog::plain);
        MetadataImage image = context.image().get();
        Optional<TopicImage> before = image.topic(name);
        Optional<Error> problem = mistake(change)
                .or(() -> before.isEmpty()
                        ? Optional.of(AdminErrors.unknownTopic(name))
                        : FeatureLevels.refusal(image, name, set).map(AdminErrors::of));
        if (problem.isPresent()) {
            return CompletableFuture.completedFuture(failed(change, problem.get()));
        }
        SortedMap<String, Optional<String>> changes = new TreeMap<>(); // An empty value restores the default.
        set.forEach((config, value) -> changes.put(config, Optional.of(value)));
        change.getUnsetList().forEach(config -> changes.put(config, Optional.empty()));
        Optional<Error> denial = SchemaTopicAccess.screen(caller, before.get(), changes);
        if (denial.isPresent()) {
            return CompletableFuture.completedFuture(failed(change, denial.get()));
        }
        Optional<Error> limit = BatchLimit.problem(image, context.node(), name, set);
        return context.controllerFor(caller)
                .alterConfigs(name, changes, validateOnly || limit.isPresent())
                .thenCompose(done -> context.whenApplied())
                .handle((done, failure) -> {
                    if (failure != null) {
                        Error refused = BrokerException.errorOf(failure);
                        return failed(
                                change, limit.map(more -> both(refused, more)).orElse(refused));
                    }
                    return limit.isPresent()
                            ? failed(change, limit.get())
                            : TopicConfigResult.newBuilder()
                                    .setTopic(name)
                                    .addAllConfigs(TopicConfigDescriptions.changed(before.get(), changes))
                                    .build();
                });
    }

    static TopicConfigResult failed(TopicConfigChange change, Error error) {
        return TopicConfigResult.newBuilder()
                .setTopic(change.getTopic())
                .setError(error)
                .build();
    }

    /** Reports the node's objection together with the controller's, so that the client can fix both at once. */
    private static Error both(Error refused, Error limit) {
        return refused.getReason() == ErrorReason.ERROR_REASON_INVALID_CONFIG
                ? refused.toBuilder()
                        .setMessage(refused.getMessage() + "; " + limit.getMessage())
                        .build()
                : refused;
    }

    private static Optional<Error> mistake(TopicConfigChange change) {
        if (change.getSetCount() == 0 && change.getUnsetCount() == 0) {
            return Optional.of(
                    invalid(change, "topic " + change.getTopic() + ": the change neither sets nor unsets a config"));
        }
        int names = change.getSetCount() + change.getUnsetCount();
        if (names > MAX_NAMES) {
            return Optional.of(invalid(
                    change,
                    "topic %s: the change names %d configs, but only %d configs exist"
                            .formatted(
                                    change.getTopic(),
                                    names,
                                    TopicConfigCatalog.accepted().size())));
        }
        return change.getUnsetList().stream()
                .filter(change::containsSet)
                .findFirst()
                .map(name ->
                        invalid(change, "topic " + change.getTopic() + ": " + name + " cannot be both set and unset"));
    }

    private static Error invalid(TopicConfigChange change, String message) {
        return Refusals.of(ErrorReason.ERROR_REASON_INVALID_REQUEST, message, "", Map.of("topic", change.getTopic()));
    }
}
