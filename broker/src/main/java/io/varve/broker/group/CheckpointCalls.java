// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.CheckpointGroup;
import io.varve.proto.internal.v1.CheckpointGroups;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.OffsetToCommit;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and commits the offsets of consumer groups for a checkpoint, with one call to each coordinator. It checks no ACLs. Futures have one result
 * for each group, in the same order, and never fail. <i>Thread-safe.</i>
 */
public final class CheckpointCalls {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final LocalCheckpoints local;
    private final LeaderRouter router;

    public CheckpointCalls(GroupCoordinator coordinator, LeaderRouter router) {
        this.local = new LocalCheckpoints(coordinator);
        this.router = router;
    }

    public CompletableFuture<List<GroupOffsets>> read(List<String> groups) {
        List<CheckpointGroup> names = groups.stream()
                .map(group -> CheckpointGroup.newBuilder().setGroup(group).build())
                .toList();
        return call(names, Effect.QUERY)
                .thenApply(found -> found.stream().map(CheckpointCalls::decode).toList());
    }

    /** Each result says why the group's commit failed, and is empty if it succeeded. */
    public CompletableFuture<List<String>> commit(List<OffsetCopy> copies) {
        return call(copies.stream().map(CheckpointCalls::encode).toList(), Effect.CHANGE)
                .thenApply(results ->
                        results.stream().map(one -> one.getError().getMessage()).toList());
    }

    /** Answers the two requests of this class, and nothing else, as {@link LocalGroups#call} does. */
    public CompletableFuture<ForwardGroupCallResponse> answer(ForwardGroupCallRequest call) {
        return (call.hasReadCheckpoint()
                        ? local.read(call.getReadCheckpoint())
                        : local.commit(call.getCommitCheckpoint()))
                .thenApply(groups -> ForwardGroupCallResponse.newBuilder()
                        .setCheckpoint(groups)
                        .build());
    }

    private CompletableFuture<List<CheckpointGroup>> call(List<CheckpointGroup> groups, Effect effect) {
        return router.scatter(
                groups,
                group -> router.toCoordinator(GroupSettings.TOPIC, group.getGroup()),
                (route, part) -> {
                    var some = CheckpointGroups.newBuilder().addAllGroups(part);
                    var call = effect == Effect.QUERY
                            ? ForwardGroupCallRequest.newBuilder().setReadCheckpoint(some)
                            : ForwardGroupCallRequest.newBuilder().setCommitCheckpoint(some);
                    return route.call(call.build(), ForwardGroupCallResponse.class, TIMEOUT, effect, this::answer)
                            .thenApply(response -> response.getCheckpoint().getGroupsList());
                },
                (group, error) -> LocalCheckpoints.failed(group.getGroup(), error));
    }

    private static GroupOffsets decode(CheckpointGroup group) {
        if (group.hasError()) {
            return GroupOffsets.unreadable(
                    group.getGroup(), false, group.getError().getMessage());
        }
        SortedMap<NamedPartition, GroupOffsets.Offset> offsets = new TreeMap<>();
        group.getOffsetsList()
                .forEach(one -> offsets.put(
                        new NamedPartition(one.getTopic(), one.getPartition()),
                        new GroupOffsets.Offset(one.getOffset(), one.getMetadata())));
        return GroupOffsets.ofConsumers(group.getGroup(), group.getHasMembers(), offsets);
    }

    /** X6: the offsets have no leader epoch, because the source's epochs mean nothing here. */
    private static CheckpointGroup encode(OffsetCopy copy) {
        var group = CheckpointGroup.newBuilder().setGroup(copy.group());
        copy.changes()
                .forEach(change -> group.addExpected(change.expected())
                        .addOffsets(OffsetToCommit.newBuilder()
                                .setTopic(change.partition().topic())
                                .setTopicId(Uuids.toBytes(change.topicId()))
                                .setPartition(change.partition().partition())
                                .setOffset(change.offset())
                                .setMetadata(change.metadata())));
        return group.build();
    }
}
