// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaPositions;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.proto.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetDeleteResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/** Where groups are. *Thread-safe.* */
public final class Positions {
    private static final short WITH_IDS = 10; // from this version on, of both keys
    private static final short MANY_GROUPS = 8;

    private final KafkaNode node;
    private final GroupCoordinator groups;

    public Positions(KafkaNode node) {
        this.node = node;
        this.groups = node.groups();
    }

    public void serve(Apis apis) {
        apis.serve(ApiKeys.OFFSET_COMMIT, 2, 10, this::commit)
                .serve(ApiKeys.OFFSET_FETCH, 1, 10, this::fetch)
                .serve(ApiKeys.OFFSET_DELETE, 0, 0, this::delete);
    }

    /** As in Kafka, a consumer without members may commit under the empty group id, which was the default before Kafka 2.2. */
    private void commit(Call call, OffsetCommitRequestData request) {
        List<OffsetCommitRequestTopic> allowed = new ArrayList<>();
        List<OffsetCommitResponseTopic> denied = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : request.topics()) {
            if (may(call, Operation.OPERATION_READ, topic.name(), topic.topicId())) {
                allowed.add(topic);
            } else {
                denied.add(KafkaPositions.refused(topic, topic.partitions(), Errors.TOPIC_AUTHORIZATION_FAILED));
            }
        }
        OffsetCommitRequestData wanted =
                denied.isEmpty() ? request : request.duplicate().setTopics(allowed);
        call.answer(groups.write(
                        request.groupId(),
                        KafkaPositions.commit(Members.caller(call), wanted, call.version() >= WITH_IDS))
                .thenApply(answer -> answer.setTopics(both(answer.topics(), denied))));
    }

    /** An unknown topic id needs no permission: the coordinator answers that it is unknown. */
    private boolean may(Call call, Operation operation, String name, Uuid id) {
        if (call.version() < WITH_IDS) {
            return AuthorizedOperations.mayTopic(call, operation, name);
        }
        String known = node.topicName(id);
        return known.isEmpty() || AuthorizedOperations.mayTopic(call, operation, known);
    }

    private static <T> List<T> both(List<T> answered, List<T> denied) {
        return denied.isEmpty()
                ? answered
                : Stream.concat(answered.stream(), denied.stream()).toList();
    }

    private void fetch(Call call, OffsetFetchRequestData request) {
        List<OffsetFetchRequestGroup> asked =
                call.version() >= MANY_GROUPS ? request.groups() : List.of(onlyGroup(request));
        List<CompletableFuture<OffsetFetchResponseGroup>> answers =
                asked.stream().map(group -> authorizedPositions(call, group)).toList();
        call.answer(CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(done -> new OffsetFetchResponse.Builder(
                                answers.stream().map(CompletableFuture::join).toList())
                        .build(call.version())
                        .data()));
    }

    private CompletableFuture<OffsetFetchResponseGroup> authorizedPositions(Call call, OffsetFetchRequestGroup group) {
        if (!AuthorizedOperations.mayGroup(call, Operation.OPERATION_DESCRIBE, group.groupId())) {
            return CompletableFuture.completedFuture(
                    OffsetFetchResponse.groupError(group, Errors.GROUP_AUTHORIZATION_FAILED, call.version()));
        }
        if (group.topics() == null) {
            return positions(call.version(), group).thenApply(all -> visible(call, all));
        }
        List<OffsetFetchRequestTopics> allowed = new ArrayList<>();
        List<OffsetFetchResponseTopics> denied = new ArrayList<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            if (may(call, Operation.OPERATION_DESCRIBE, topic.name(), topic.topicId())) {
                allowed.add(topic);
            } else {
                denied.add(KafkaPositions.refused(topic, Errors.TOPIC_AUTHORIZATION_FAILED));
            }
        }
        return positions(call.version(), group.duplicate().setTopics(allowed))
                .thenApply(answer -> answer.setTopics(both(answer.topics(), denied)));
    }

    /** Who asks for all positions learns nothing of topics that are hidden from them. */
    private OffsetFetchResponseGroup visible(Call call, OffsetFetchResponseGroup all) {
        return all.setTopics(all.topics().stream()
                .filter(topic -> call.caller()
                        .seesTopic(topic.name().isEmpty() ? node.topicName(topic.topicId()) : topic.name()))
                .toList());
    }

    private static OffsetFetchRequestGroup onlyGroup(OffsetFetchRequestData request) {
        return new OffsetFetchRequestGroup()
                .setGroupId(request.groupId())
                .setTopics(
                        request.topics() == null
                                ? null
                                : request.topics().stream()
                                        .map(topic -> new OffsetFetchRequestTopics()
                                                .setName(topic.name())
                                                .setPartitionIndexes(topic.partitionIndexes()))
                                        .toList());
    }

    /** An error is repeated for every partition where a version has no other place for it: some clients look nowhere else. */
    private CompletableFuture<OffsetFetchResponseGroup> positions(short version, OffsetFetchRequestGroup group) {
        return groups.read(
                        GroupSettings.partitionOf(group.groupId()),
                        KafkaPositions.fetch(group, version, version >= WITH_IDS))
                .exceptionally(failure -> OffsetFetchResponse.groupError(group, Codes.error(failure), version));
    }

    private void delete(Call call, OffsetDeleteRequestData request) {
        Members.check(request.groupId());
        OffsetDeleteRequestData wanted = new OffsetDeleteRequestData().setGroupId(request.groupId());
        OffsetDeleteResponse.Builder answer = new OffsetDeleteResponse.Builder();
        for (OffsetDeleteRequestTopic topic : request.topics()) {
            if (AuthorizedOperations.mayTopic(call, Operation.OPERATION_READ, topic.name())) {
                wanted.topics().add(topic.duplicate());
            } else {
                answer.addPartitions(
                        topic.name(),
                        topic.partitions(),
                        one -> one.partitionIndex(),
                        Errors.TOPIC_AUTHORIZATION_FAILED);
            }
        }
        call.answer(groups.write(request.groupId(), KafkaPositions.deleteOffsets(Members.caller(call), wanted))
                .thenApply(done -> answer.merge(done).build().data()));
    }
}
