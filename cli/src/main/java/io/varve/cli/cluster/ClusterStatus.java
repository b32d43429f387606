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
import io.varve.client.internal.messages.ClusterMessages;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "status",
        description = {
            "Show the cluster's health and its nodes.",
            "The exit code is 10 if the cluster responds but is not healthy."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve cluster status", "  varve cluster status --watch=5s"})
final class ClusterStatus implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private WatchOptions watch = new WatchOptions();

    ClusterStatus(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            ClusterMessages admin = AdminMessages.of(client).clusterMessages();
            return watch.run(console, () -> show(admin));
        }
    }

    private int show(ClusterMessages admin) {
        DescribeClusterResponse cluster =
                connection.ask(console, () -> admin.describe().join());
        if (output.json()) {
            console.println(ProtoJson.of(cluster));
        } else {
            console.print(HealthReport.render(cluster)
                    + BrokerList.render(
                            connection.ask(console, () -> admin.listNodes().join())));
        }
        return (cluster.getHealthy() ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
    }
}
