// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupUse;
import io.varve.group.machine.ConditionalCommit;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.CheckpointGroup;
import io.varve.proto.internal.v1.CheckpointGroups;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetToCommit;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads and commits a checkpoint's offsets in this node's coordinator. The futures never fail: each group has its own error. <i>Thread-safe.</i> */
record LocalCheckpoints(GroupCoordinator coordinator) {
    /** A commit is one batch, which must not exceed the size that the offsets topic allows. */
    private static final int OFFSETS_PER_COMMIT = 200;

    CompletableFuture<CheckpointGroups> read(CheckpointGroups request) {
        Error tooMany = ErrorReasons.error(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                "the groups that are read together have more than " + BoundedReads.OFFSETS_MAX
                        + " offsets on one node");
        return BoundedReads.each(
                        request.getGroupsList(),
                        some -> Futures.all(
                                some.stream().map(one -> read(one.getGroup())).toList()),
                        CheckpointGroup::getOffsetsCount,
                        one -> failed(one.getGroup(), tooMany))
                .thenApply(LocalCheckpoints::all);
    }

    private CompletableFuture<CheckpointGroup> read(String group) {
        return coordinator
                .use(group)
                .thenCombine(coordinator.positions(group, List.of()), (use, offsets) -> {
                    if (use.type() == GroupUse.Type.SHARE) {
                        return failed(group, GroupConflicts.isQueue(group));
                    }
                    var found = CheckpointGroup.newBuilder().setGroup(group).setHasMembers(use.members() > 0);
                    offsets.forEach(one -> found.addOffsets(OffsetToCommit.newBuilder()
                            .setTopic(one.getTopic())
                            .setPartition(one.getPartition())
                            .setOffset(one.getOffset())
                            .setMetadata(one.getMetadata())));
                    return found.build();
                })
                .exceptionally(failure -> failed(group, BrokerException.errorOf(failure)));
    }

    CompletableFuture<CheckpointGroups> commit(CheckpointGroups request) {
        return Futures.all(request.getGroupsList().stream()
                        .map(group -> commit(group, 0)
                                .exceptionally(failure -> failed(group.getGroup(), BrokerException.errorOf(failure))))
                        .toList())
                .thenApply(LocalCheckpoints::all);
    }

    private CompletableFuture<CheckpointGroup> commit(CheckpointGroup group, int from) {
        String name = group.getGroup();
        if (from == group.getOffsetsCount()) {
            return CompletableFuture.completedFuture(
                    CheckpointGroup.newBuilder().setGroup(name).build());
        }
        int to = Math.min(group.getOffsetsCount(), from + OFFSETS_PER_COMMIT);
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(name)
                .addAllOffsets(group.getOffsetsList().subList(from, to));
        return coordinator
                .write(
                        name,
                        ConditionalCommit.of(
                                request.build(), group.getExpectedList().subList(from, to)))
                .thenCompose(response -> response.getResultsList().stream()
                        .filter(CommittedOffset::hasError)
                        .findFirst()
                        .map(refused -> CompletableFuture.completedFuture(failed(name, refused.getError())))
                        .orElseGet(() -> commit(group, to)));
    }

    static CheckpointGroup failed(String group, Error error) {
        return CheckpointGroup.newBuilder().setGroup(group).setError(error).build();
    }

    private static CheckpointGroups all(List<CheckpointGroup> groups) {
        return CheckpointGroups.newBuilder().addAllGroups(groups).build();
    }
}
