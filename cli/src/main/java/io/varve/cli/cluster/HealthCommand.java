// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeClusterMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.DescribeClusterResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "health",
        description = {
            "Check the cluster's health.",
            "Each problem is listed with the next step to take. The exit code is 10 if the cluster"
                    + " responds but is not healthy."
        },
        footer = {
            "  varve cluster health",
            "  # Wait until the cluster is healthy.",
            "  varve cluster health --watch --exit-when-healthy"
        })
final class HealthCommand extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Mixin
    private ConnectionCheck connectionCheck = new ConnectionCheck();

    @Option(names = "--exit-when-healthy", description = "With --watch, exit as soon as the cluster is healthy.")
    private boolean exitWhenHealthy;

    @Override
    protected int run() {
        return watch.run(console(), new View(connect()));
    }

    private final class View implements WatchOptions.View {
        private final AdminCalls calls;
        private boolean healthy;

        View(AdminCalls calls) {
            this.calls = calls;
        }

        @Override
        public int show() {
            DescribeClusterResponse cluster = connectionCheck.addTo(calls.call(getDescribeClusterMethod()));
            healthy = cluster.getHealthy();
            print(cluster, () -> HealthReport.render(cluster));
            return (healthy ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
        }

        @Override
        public boolean again() {
            return !(exitWhenHealthy && healthy);
        }
    }
}
