// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.WatchOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.concurrent.Callable;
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
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve cluster health",
            "  # Wait until the cluster is healthy.",
            "  varve cluster health --watch --exit-when-healthy"
        })
final class HealthCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Option(names = "--exit-when-healthy", description = "With --watch, exit as soon as the cluster is healthy.")
    private boolean exitWhenHealthy;

    HealthCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            return watch.run(console, new Look(client));
        }
    }

    private final class Look implements WatchOptions.Look {
        private final VarveClient client;
        private boolean healthy;

        Look(VarveClient client) {
            this.client = client;
        }

        @Override
        public int show() {
            DescribeClusterResponse cluster = connection.ask(
                    console,
                    () -> AdminMessages.of(client).clusterMessages().describe().join());
            healthy = cluster.getHealthy();
            console.print(output.json() ? ProtoJson.of(cluster) + "\n" : HealthReport.render(cluster));
            return (healthy ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
        }

        @Override
        public boolean again() {
            return !(exitWhenHealthy && healthy);
        }
    }
}
