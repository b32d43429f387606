// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeClusterMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getListNodesMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getSetNodeDutyMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import io.varve.cli.WaitIndicator;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.PartitionListing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Queries nodes, changes their duties, and waits for the changes to take effect. Confined to one thread. */
final class NodeWatch {
    private static final long POLL_NANOS = 300_000_000;

    /** The controller moves leaders once a second. */
    private static final int POLLS_WITHOUT_CHANGE = 20;

    private final AdminCalls calls;

    NodeWatch(AdminCalls calls) {
        this.calls = calls;
    }

    void setDuty(int id, NodeDuty duty) {
        calls.call(getSetNodeDutyMethod(), Requests.setNodeDuty(id, duty));
    }

    List<NodeListing> nodes() {
        return calls.messages().call(getListNodesMethod()).join().getNodesList();
    }

    Optional<NodeListing> node(int id) {
        return nodes().stream().filter(node -> node.getId() == id).findFirst();
    }

    List<PartitionListing> partitions() {
        var request = ListPartitionsRequest.newBuilder().setIncludeInternal(true);
        return Pages.partitions(calls.messages(), request.build()).join().getPartitionsList();
    }

    DescribeClusterResponse health() {
        return calls.messages().call(getDescribeClusterMethod()).join();
    }

    /** Waits until the number of partitions that the node leads stops falling, and returns that number. */
    int awaitFewestLeaders(int id) {
        int fewest = Integer.MAX_VALUE;
        try (WaitIndicator wait = calls.waitFor("other nodes to take over the partitions that node " + id + " leads")) {
            for (int same = 0; same < POLLS_WITHOUT_CHANGE && fewest > 0; same++) {
                int now = node(id).map(NodeListing::getLeaders).orElse(0);
                same = now < fewest ? 0 : same;
                fewest = Math.min(fewest, now);
                wait.tick();
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        return fewest;
    }

    /** @param hint the advice to print after a timeout */
    void await(String what, int id, Predicate<Optional<NodeListing>> condition, String hint) {
        try (WaitIndicator wait = calls.waitFor(what)) {
            while (!condition.test(node(id))) {
                if (wait.elapsed().compareTo(wait.limit()) > 0) {
                    throw CommandFailure.timedOut(
                            "waited " + Units.span(wait.limit().toMillis()) + " for " + what, hint);
                }
                wait.tick();
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }
}
