// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.broker.group.BoundedReads;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaOffsets;
import io.varve.group.machine.KafkaTransactionalOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/** Fetches committed offsets. */
public record OffsetFetch(Broker broker) implements Handler<OffsetFetchRequestData> {

    private static final short WITH_IDS = 10; // from this version on

    @Override
    public void handle(Call call, OffsetFetchRequestData request) {
        short version = call.version();
        List<OffsetFetchRequestGroup> groups =
                call.request(OffsetFetchRequest.class).groups();
        // Where a version has no field for a group's error, it is repeated for every partition: some clients look
        // nowhere else.
        call.answer(BoundedReads.each(
                        groups,
                        some -> GroupRequests.each(
                                some,
                                group -> fetch(call, group, request.requireStable()),
                                (group, error) -> OffsetFetchResponse.groupError(group, error, version)),
                        found -> found.topics().stream()
                                .mapToInt(topic -> topic.partitions().size())
                                .sum(),
                        // Clients ask again for just these groups.
                        group -> OffsetFetchResponse.groupError(group, Errors.COORDINATOR_LOAD_IN_PROGRESS, version))
                .thenApply(results ->
                        new OffsetFetchResponse.Builder(results).build(version).data()));
    }

    private CompletableFuture<OffsetFetchResponseGroup> fetch(
            Call call, OffsetFetchRequestGroup group, boolean requireStable) {
        GroupCoordinator groups = broker.groups().forDescribe(call.caller(), group.groupId());
        boolean byId = call.version() >= WITH_IDS;
        if (group.topics() == null) {
            return read(groups, group, call.version(), requireStable).thenApply(all -> visible(call, all));
        }
        List<OffsetFetchRequestTopics> allowed = new ArrayList<>();
        List<OffsetFetchResponseTopics> denied = new ArrayList<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            Optional<String> name = GroupRequests.topicName(broker, byId, topic.name(), topic.topicId());
            if (name.isEmpty() || MetadataQueries.mayDescribe(call.caller(), name.get())) {
                allowed.add(topic);
            } else {
                denied.add(KafkaOffsets.refused(topic, Errors.TOPIC_AUTHORIZATION_FAILED));
            }
        }
        OffsetFetchRequestGroup wanted = group.duplicate().setTopics(allowed);
        return read(groups, wanted, call.version(), requireStable)
                .exceptionally(failure -> OffsetFetchResponse.groupError(wanted, Codes.error(failure), call.version()))
                .thenApply(answer -> answer.setTopics(GroupRequests.concat(answer.topics(), denied)));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> read(
            GroupCoordinator groups, OffsetFetchRequestGroup group, short version, boolean requireStable) {
        int shard = GroupSettings.partitionOf(group.groupId());
        var query = KafkaOffsets.fetch(group, version, version >= WITH_IDS);
        return requireStable
                ? groups.readStable(shard, query, KafkaTransactionalOffsets::isStable)
                : groups.read(shard, query);
    }

    /** A client that asks for all offsets learns nothing of the topics that it may not describe. */
    private OffsetFetchResponseGroup visible(Call call, OffsetFetchResponseGroup all) {
        return all.setTopics(all.topics().stream()
                .filter(topic -> {
                    Optional<String> name =
                            GroupRequests.topicName(broker, topic.name().isEmpty(), topic.name(), topic.topicId());
                    return MetadataQueries.isVisible(call.caller(), name.orElse(""));
                })
                .toList());
    }
}
