// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.Sampler;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.ListGroupsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Samples the lag of this node's groups. A sample has whole groups, up to {@link #OFFSETS_MAX}. <i>Thread-safe.</i> */
public final class GroupLagSampler extends Sampler<GroupDescription> {
    /** More offsets than a dashboard shows, and few enough for a monitoring system. */
    public static final int OFFSETS_MAX = 10_000;

    private final LocalGroups local;
    private final GroupLags lags;

    public GroupLagSampler(LocalGroups local, PartitionQueries offsets) {
        this.local = local;
        this.lags = new GroupLags(offsets, System::currentTimeMillis);
    }

    @Override
    protected CompletableFuture<List<GroupDescription>> take() {
        return local.list(ListGroupsRequest.getDefaultInstance())
                .thenCompose(list -> local.describe(list.getGroupsList().stream()
                        .map(GroupListing::getGroup)
                        .sorted()
                        .toList()))
                .thenCompose(described -> lags.fill(bounded(described), Caller.DEFAULT_TIMEOUT));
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
