// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.ListGroupsRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Reads the committed offsets of all coordinators and their lag, as the node itself.
 *
 * @param calls takes the results off the coordinator's loop and the event loops
 */
record ClusterOffsets(GroupCalls coordinators, GroupLags lags, Executor calls) implements OffsetScan.Source {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    @Override
    public CompletableFuture<List<String>> groups() {
        return coordinators
                .list(node(), ListGroupsRequest.getDefaultInstance())
                .thenApplyAsync(
                        parts -> parts.stream()
                                .flatMap(part -> part.getGroupsList().stream())
                                .map(GroupListing::getGroup)
                                .sorted()
                                .toList(),
                        calls);
    }

    @Override
    public CompletableFuture<List<GroupDescription>> describe(List<String> groups) {
        return coordinators
                .describe(
                        node(),
                        DescribeGroupsRequest.newBuilder().addAllGroups(groups).build())
                .thenComposeAsync(described -> lags.fill(described, TIMEOUT), calls)
                .thenApplyAsync(Function.identity(), calls);
    }

    private static Caller node() {
        return Caller.cluster().during("DescribeCluster", "", TIMEOUT);
    }
}
