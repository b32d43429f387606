// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.ListGroupsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Samples the lag of this node's groups for the metrics, so that a scrape never waits for the leaders of their partitions. It samples
 * only while the result is being read. <i>Thread-safe.</i>
 */
public final class GroupLagSampler {
    /** More offsets than a dashboard shows, and few enough for a monitoring system. */
    public static final int OFFSETS_MAX = 10_000;

    private final LocalGroups local;
    private final GroupLags lags;
    private final AtomicBoolean read = new AtomicBoolean();
    private volatile List<GroupDescription> seen = List.of(); // volatile: written when all leaders have answered

    public GroupLagSampler(LocalGroups local, PartitionQueries offsets) {
        this.local = local;
        this.lags = new GroupLags(offsets, System::currentTimeMillis);
    }

    /** Returns the latest sample, which has whole groups up to {@link #OFFSETS_MAX}, and enables the next one. */
    public List<GroupDescription> groups() {
        read.set(true);
        return seen;
    }

    /** The node calls this periodically. */
    public CompletableFuture<Void> sample() {
        if (!read.getAndSet(false)) {
            return CompletableFuture.completedFuture(null);
        }
        return local.list(ListGroupsRequest.getDefaultInstance())
                .thenCompose(list -> local.describe(list.getGroupsList().stream()
                        .map(GroupListing::getGroup)
                        .sorted()
                        .toList()))
                .thenCompose(described -> lags.fill(bounded(described), Caller.DEFAULT_TIMEOUT))
                .thenAccept(filled -> seen = filled);
    }

    private static List<GroupDescription> bounded(List<GroupDescription> all) {
        List<GroupDescription> bounded = new ArrayList<>();
        int offsets = 0;
        for (GroupDescription group : all) {
            if (!group.hasError() && offsets + group.getOffsetsCount() <= OFFSETS_MAX) {
                offsets += group.getOffsetsCount();
                bounded.add(group);
            }
        }
        return bounded;
    }
}
