// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Resets the committed offsets of a group that has no members. <i>Thread-safe.</i> */
record OffsetResets(GroupRouter groups, PartitionLookup lookup, PartitionQueries offsets) {
    private static final int QUERIES_EACH = 3;

    CompletableFuture<ResetOffsetsResponse> reset(Caller caller, ResetOffsetsRequest request) {
        if (request.getResetsCount() == 0) {
            throw refused(request.getGroup(), "the request has no offsets to reset");
        }
        List<OffsetReset> wanted = eachPartition(request);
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
                    return offsets.find(queries(wanted), caller.timeLeft())
                            .thenCompose(found -> finish(caller, request, group, results(wanted, group, found)));
                });
    }

    private static Error hasMembers(GroupDescription group) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_NON_EMPTY_GROUP,
                "group " + group.getGroup() + " has " + group.getMembersCount()
                        + (group.getMembersCount() == 1 ? " member" : " members")
                        + ", whose next commit would overwrite the reset offsets",
                "stop the consumers first, or remove them: varve group remove-member " + group.getGroup(),
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("group", group.getGroup(), "members", Integer.toString(group.getMembersCount())));
    }

    /** Expands the request to one reset per partition, sorted by topic and partition. */
    private List<OffsetReset> eachPartition(ResetOffsetsRequest request) {
        List<OffsetReset> all = new ArrayList<>();
        for (OffsetReset reset : request.getResetsList()) {
            if (reset.getPositionCase() == OffsetReset.PositionCase.POSITION_NOT_SET) {
                throw refused(request.getGroup(), "topic " + reset.getTopic() + ": the reset has no target position");
            }
            TopicImage topic = lookup.topic(reset.getTopic());
            if (reset.hasPartition()) {
                all.add(reset);
            } else {
                for (int partition = 0; partition < topic.partitions().size(); partition++) {
                    all.add(reset.toBuilder().setPartition(partition).build());
                }
            }
        }
        all.sort(Comparator.comparing(OffsetReset::getTopic).thenComparing(OffsetReset::getPartition));
        return all;
    }

    private static List<OffsetQuery> queries(List<OffsetReset> wanted) {
        List<OffsetQuery> queries = new ArrayList<>();
        for (OffsetReset reset : wanted) {
            OffsetQuery at = OffsetQuery.newBuilder()
                    .setTopic(reset.getTopic())
                    .setPartition(reset.getPartition())
                    .build();
            queries.add(at.toBuilder().setBeginning(true).build());
            queries.add(at.toBuilder().setEnd(true).build());
            queries.add(
                    reset.hasTimestampMs()
                            ? at.toBuilder()
                                    .setTimestampMs(reset.getTimestampMs())
                                    .build()
                            : at.toBuilder().setEnd(true).build());
        }
        return queries;
    }

    private static List<OffsetResetResult> results(
            List<OffsetReset> wanted, GroupDescription group, List<OffsetResult> found) {
        List<OffsetResetResult> results = new ArrayList<>();
        for (int i = 0; i < wanted.size(); i++) {
            OffsetReset reset = wanted.get(i);
            long old = group.getOffsetsList().stream()
                    .filter(at -> at.getTopic().equals(reset.getTopic()) && at.getPartition() == reset.getPartition())
                    .mapToLong(GroupOffset::getCommitted)
                    .findFirst()
                    .orElse(-1);
            results.add(result(reset, old, found.subList(QUERIES_EACH * i, QUERIES_EACH * (i + 1))));
        }
        return results;
    }

    /** @param found the log start offset, the end offset, and the offset of the timestamp */
    private static OffsetResetResult result(OffsetReset reset, long old, List<OffsetResult> found) {
        OffsetResetResult.Builder result = OffsetResetResult.newBuilder()
                .setTopic(reset.getTopic())
                .setPartition(reset.getPartition())
                .setOldOffset(old);
        for (OffsetResult one : found) {
            if (one.hasError()) {
                return result.setNewOffset(-1).setError(one.getError()).build();
            }
        }
        long beginning = found.get(0).getOffset();
        long end = found.get(1).getOffset();
        long wanted = switch (reset.getPositionCase()) {
            case BEGINNING -> beginning;
            case OFFSET -> reset.getOffset();
            case TIMESTAMP_MS -> found.get(2).getOffset();
            case SHIFT -> (old < 0 ? beginning : old) + reset.getShift();
            default -> end;
        };
        return result.setNewOffset(Math.max(beginning, Math.min(end, wanted))).build();
    }

    private CompletableFuture<ResetOffsetsResponse> finish(
            Caller caller, ResetOffsetsRequest request, GroupDescription group, List<OffsetResetResult> results) {
        ResetOffsetsResponse.Builder response =
                ResetOffsetsResponse.newBuilder().setMembers(group.getMembersCount());
        List<OffsetResetResult> possible =
                results.stream().filter(one -> !one.hasError()).toList();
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
            return response.build();
        });
    }

    private static RuntimeException refused(String group, String why) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, "group " + group + ": " + why);
    }
}
