// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.ListGroupsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Looks at the groups of this node from time to time, for its metrics: their lag asks the leaders of all their partitions, which no scrape should wait for. Nobody
 * is asked while nobody reads. *Thread-safe.*
 */
public final class GroupWatch {
    /** More positions than anybody watches in a dashboard, and less than hurts a monitoring system. */
    public static final int POSITIONS_MAX = 10_000;

    private final LocalGroups here;
    private final GroupLags lags;
    private final AtomicBoolean read = new AtomicBoolean();
    private volatile List<GroupDescription> seen = List.of(); // volatile: set when all leaders have answered

    GroupWatch(LocalGroups here, GroupLags lags) {
        this.here = here;
        this.lags = lags;
    }

    /** What the last look has found, whole groups up to {@link #POSITIONS_MAX}; the next one will look again. */
    public List<GroupDescription> groups() {
        read.set(true);
        return seen;
    }

    /** From time to time. */
    public CompletableFuture<Void> look() {
        if (!read.getAndSet(false)) {
            return CompletableFuture.completedFuture(null);
        }
        return here.list(ListGroupsRequest.getDefaultInstance())
                .thenCompose(list -> here.describe(DescribeGroupsRequest.newBuilder()
                        .addAllGroups(list.getGroupsList().stream()
                                .map(GroupListing::getGroup)
                                .sorted()
                                .toList())
                        .build()))
                .thenCompose(described -> lags.fill(some(described.getGroupsList()), Caller.DEFAULT_TIMEOUT))
                .thenAccept(filled -> seen = filled);
    }

    private static List<GroupDescription> some(List<GroupDescription> all) {
        List<GroupDescription> some = new ArrayList<>();
        int positions = 0;
        for (GroupDescription group : all) {
            if (!group.hasError() && positions + group.getOffsetsCount() <= POSITIONS_MAX) {
                positions += group.getOffsetsCount();
                some.add(group);
            }
        }
        return some;
    }
}
