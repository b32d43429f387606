// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaPositions;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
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

    private void commit(Call call, OffsetCommitRequestData request) {
        Members.check(request.groupId());
        call.answer(groups.write(
                request.groupId(), KafkaPositions.commit(Members.caller(call), request, call.version() >= WITH_IDS)));
    }

    private void fetch(Call call, OffsetFetchRequestData request) {
        List<OffsetFetchRequestGroup> asked =
                call.version() >= MANY_GROUPS ? request.groups() : List.of(onlyGroup(request));
        List<CompletableFuture<OffsetFetchResponseGroup>> answers = asked.stream()
                .map(group -> positions(call.version(), group).thenApply(all -> visible(call, all)))
                .toList();
        call.answer(CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(done -> new OffsetFetchResponse.Builder(
                                answers.stream().map(CompletableFuture::join).toList())
                        .build(call.version())
                        .data()));
    }

    /** Who asks for all positions learns nothing of topics that are hidden from them. */
    private OffsetFetchResponseGroup visible(Call call, OffsetFetchResponseGroup all) {
        return all.setTopics(all.topics().stream()
                .filter(topic -> call.permissions()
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
        if (group.groupId().isEmpty()) {
            return CompletableFuture.completedFuture(
                    OffsetFetchResponse.groupError(group, Errors.INVALID_GROUP_ID, version));
        }
        return groups.read(
                        GroupSettings.partitionOf(group.groupId()),
                        KafkaPositions.fetch(group, version, version >= WITH_IDS))
                .exceptionally(failure -> OffsetFetchResponse.groupError(group, Codes.error(failure), version));
    }

    private void delete(Call call, OffsetDeleteRequestData request) {
        Members.check(request.groupId());
        call.answer(groups.write(request.groupId(), KafkaPositions.deleteOffsets(Members.caller(call), request)));
    }
}
