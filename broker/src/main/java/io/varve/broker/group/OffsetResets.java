// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ResetPositions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;

/** Resets the committed offsets of a group that has no members. <i>Thread-safe.</i> */
record OffsetResets(GroupCalls groups, PartitionLookup lookup, PartitionQueries offsets) {
    private static final int PARTITIONS_PER_LINE = 100;

    CompletableFuture<ResetOffsetsResponse> reset(Caller caller, ResetOffsetsRequest request) {
        var wanted = new ResetPositions("group " + request.getGroup(), request.getResetsList(), lookup::topic);
        return groups.describe(
                        caller,
                        DescribeGroupsRequest.newBuilder()
                                .addGroups(request.getGroup())
                                .build())
                .thenCompose(described -> {
                    GroupDescription group = described.get(0);
                    // A group that does not exist yet is created by its first commit.
                    if (group.hasError()
                            && group.getError().getReason() != ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND) {
                        throw new BrokerException(group.getError());
                    }
                    if (group.getMembersCount() > 0 && !request.getDryRun()) {
                        throw new BrokerException(hasMembers(group));
                    }
                    return wanted.find(offsets, reset -> committed(group, reset), caller.timeLeft())
                            .thenCompose(results -> finish(caller, request, group, results));
                });
    }

    private static Error hasMembers(GroupDescription group) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                "group " + group.getGroup() + " has " + group.getMembersCount()
                        + (group.getMembersCount() == 1 ? " member" : " members")
                        + ", whose next commit would overwrite the reset offsets",
                "stop the consumers first, or remove them: varve group remove-member " + group.getGroup(),
                Map.of("group", group.getGroup(), "members", Integer.toString(group.getMembersCount())));
    }

    private static long committed(GroupDescription group, OffsetReset reset) {
        return group.getOffsetsList().stream()
                .filter(at -> at.getTopic().equals(reset.getTopic()) && at.getPartition() == reset.getPartition())
                .mapToLong(GroupOffset::getCommitted)
                .findFirst()
                .orElse(-1);
    }

    private CompletableFuture<ResetOffsetsResponse> finish(
            Caller caller, ResetOffsetsRequest request, GroupDescription group, List<OffsetResetResult> results) {
        ResetOffsetsResponse.Builder response =
                ResetOffsetsResponse.newBuilder().setMembers(group.getMembersCount());
        List<OffsetResetResult> possible =
                results.stream().filter(one -> !one.hasError()).toList();
        if (request.getDryRun()) {
            caller.audit("previewed a reset of the offsets of group " + request.getGroup() + ", which changed nothing");
        }
        if (request.getDryRun() || possible.isEmpty()) {
            return CompletableFuture.completedFuture(
                    response.addAllResults(results).build());
        }
        CommitOffsetsRequest.Builder commit = CommitOffsetsRequest.newBuilder().setGroup(request.getGroup());
        possible.forEach(one -> commit.addOffsets(OffsetToCommit.newBuilder()
                .setTopic(one.getTopic())
                .setPartition(one.getPartition())
                .setOffset(one.getNewOffset())));
        return groups.commit(caller, commit.build()).thenApply(committed -> {
            int next = 0;
            for (OffsetResetResult one : results) {
                CommittedOffset stored = one.hasError() ? null : committed.getResults(next++);
                response.addResults(
                        stored != null && stored.hasError()
                                ? one.toBuilder().setError(stored.getError()).build()
                                : one);
            }
            audit(caller, request.getGroup(), response.getResultsList());
            return response.build();
        });
    }

    /** The lines have the old offsets, so that the reset can be undone from them. */
    private static void audit(Caller caller, String group, List<OffsetResetResult> results) {
        results.stream()
                .filter(one -> !one.hasError())
                .map(one -> one.getTopic() + ":" + one.getPartition() + " from "
                        + (one.getOldOffset() < 0 ? "none" : one.getOldOffset()) + " to " + one.getNewOffset())
                .gather(Gatherers.windowFixed(PARTITIONS_PER_LINE))
                .forEach(some -> caller.audit("reset the offsets of group " + group + ": " + String.join(", ", some)));
    }
}
