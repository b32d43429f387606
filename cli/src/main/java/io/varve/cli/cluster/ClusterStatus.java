// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeClusterMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getListNodesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.DescribeClusterResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "status",
        description = {
            "Show the cluster's health and its nodes.",
            "The exit code is 10 if the cluster responds but is not healthy."
        },
        footer = {"  varve cluster status", "  varve cluster status --watch=5s"})
final class ClusterStatus extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(calls));
    }

    private int show(AdminCalls calls) {
        DescribeClusterResponse cluster = calls.call(getDescribeClusterMethod());
        print(cluster, () -> HealthReport.render(cluster) + BrokerList.render(calls.call(getListNodesMethod())));
        return (cluster.getHealthy() ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
    }
}
