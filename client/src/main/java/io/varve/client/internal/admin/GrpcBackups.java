// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.RemoteServiceGrpc.getListRemotePrefixesMethod;
import static io.varve.proto.v1.RemoteServiceGrpc.getRestoreTopicsMethod;

import io.varve.client.AdminBackups;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.RemotePolling;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** {@link AdminBackups} over the remote service. <i>Thread-safe.</i> */
record GrpcBackups(AdminMessages messages) implements AdminBackups {

    @Override
    public CompletableFuture<List<Prefix>> list() {
        return messages.query(
                getListRemotePrefixesMethod(),
                answer -> answer.getPrefixesList().stream()
                        .map(one -> new Prefix(
                                one.getId(),
                                one.getTopic(),
                                Answers.constant(State.class, "REMOTE_PREFIX_STATE_", one.getState()),
                                one.getPartitions(),
                                one.getSizeBytes(),
                                instant(one.getRestorePointMs()),
                                one.hasError() ? Optional.of(one.getError().getMessage()) : Optional.empty()))
                        .toList());
    }

    @Override
    public CompletableFuture<Plan> plan(Restore restore) {
        return messages.call(getRestoreTopicsMethod(), request(restore, false), GrpcBackups::plan);
    }

    @Override
    public CompletableFuture<Restored> restore(Restore restore) {
        var started = messages.call(getRestoreTopicsMethod(), request(restore, true));
        var ended = started.thenCompose(plan -> RemotePolling.awaitRestores(messages, plan, progress -> {}));
        return messages.toUser(ended, results -> restored(started.join(), results));
    }

    private static Restored restored(RestoreTopicsResponse plan, List<RestoreProgress> results) {
        Map<String, String> skipped = new TreeMap<>();
        for (RestoreProgress topic : results) {
            Answers.throwIf(topic.hasError(), topic.getError());
            topic.getSkippedGroupsList().forEach(group -> skipped.putIfAbsent(group.getGroup(), group.getReason()));
        }
        return new Restored(plan(plan), Collections.unmodifiableMap(skipped));
    }

    @Override
    public CompletableFuture<Void> purge(String id) {
        var request = PurgeRemotePrefixRequest.newBuilder().setId(id);
        return messages.toUser(RemotePolling.purge(messages, request.build(), progress -> {}), answer -> null);
    }

    private static RestoreTopicsRequest request(Restore restore, boolean execute) {
        return RestoreTopicsRequest.newBuilder()
                .addAllTopics(restore.topics())
                .setAll(restore.all())
                .addAllIds(restore.ids())
                .setNewName(restore.newName())
                .setReplicationFactor(restore.replicationFactor())
                .setForce(restore.force())
                .setExecute(execute)
                .build();
    }

    private static Plan plan(RestoreTopicsResponse plan) {
        return new Plan(
                plan.getTopicsList().stream()
                        .collect(Collectors.toUnmodifiableMap(TopicRestorePlan::getTopic, TopicRestorePlan::getId)),
                plan.getTopicsList().stream()
                        .mapToLong(TopicRestorePlan::getSizeBytes)
                        .sum(),
                instant(plan.getRestorePointMs()));
    }

    private static Optional<Instant> instant(long millis) {
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }
}
