// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.Sampler;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Samples the lag of this node's groups. A sample has whole groups, up to {@link #OFFSETS_MAX}. <i>Thread-safe.</i> */
public final class GroupLagSampler extends Sampler<GroupDescription> {
    /** More offsets than a dashboard shows, and few enough for a monitoring system. */
    public static final int OFFSETS_MAX = 10_000;

    private static final int HISTORY_GROUPS_MAX = 2_000;
    private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(4);

    private final LocalGroups local;
    private final GroupLags lags;

    public GroupLagSampler(LocalGroups local, PartitionQueries offsets) {
        this.local = local;
        this.lags = new GroupLags(offsets, offsets::nowMillis);
    }

    @Override
    protected CompletableFuture<List<GroupDescription>> take() {
        return local.list(ListGroupsRequest.getDefaultInstance())
                .thenCompose(list -> local.describe(first(list, OFFSETS_MAX)))
                .thenCompose(described -> lags.fill(bounded(described), Caller.DEFAULT_TIMEOUT));
    }

    /** Measures the lag in records only, which reads hardly any log. The executor keeps the work off the coordinator's loop. */
    public CompletableFuture<TopicLags> byTopic(Executor calls) {
        return local.list(ListGroupsRequest.getDefaultInstance())
                .thenComposeAsync(
                        list -> local.describe(first(list, HISTORY_GROUPS_MAX))
                                .thenComposeAsync(described -> byTopic(list.getGroupsCount(), described, calls), calls),
                        calls)
                .orTimeout(2 * HISTORY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<TopicLags> byTopic(int listed, List<GroupDescription> described, Executor calls) {
        int offsets =
                described.stream().mapToInt(GroupDescription::getOffsetsCount).sum();
        return lags.fill(bounded(described), HISTORY_TIMEOUT, false)
                .thenApplyAsync(
                        groups -> {
                            Map<String, Map<String, Long>> byGroup = new TreeMap<>();
                            for (GroupDescription group : groups) {
                                if (group.getOffsetsList().stream().noneMatch(GroupOffset::hasError)) {
                                    byGroup.put(
                                            group.getGroup(),
                                            group.getOffsetsList().stream()
                                                    .collect(Collectors.toMap(
                                                            GroupOffset::getTopic, GroupOffset::getLag, Long::sum)));
                                }
                            }
                            return new TopicLags(
                                    byGroup, listed + offsets, listed > HISTORY_GROUPS_MAX || offsets > OFFSETS_MAX);
                        },
                        calls);
    }

    /** Groups with members come first, because unused ones accumulate. */
    private static List<String> first(ListGroupsResponse list, int max) {
        return list.getGroupsList().stream()
                .sorted(Comparator.comparing((GroupListing group) -> group.getState() == GroupState.GROUP_STATE_EMPTY)
                        .thenComparing(GroupListing::getGroup))
                .map(GroupListing::getGroup)
                .limit(max)
                .toList();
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
