// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.Confirmation;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.DescribeClusterResponse;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "upgrade",
        description = {
            "Finalize an upgrade by raising the feature level.",
            "Run this when every node runs the new release. It enables the features that need that"
                    + " release. Afterwards, no node can be downgraded."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve cluster upgrade"})
final class ClusterUpgrade implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    ClusterUpgrade(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        try (VarveClient client = connection.client(console)) {
            DescribeClusterResponse cluster = connection.ask(
                    console,
                    () -> AdminMessages.of(client).clusterMessages().describe().join());
            int now = cluster.getFeatureLevel();
            int possible = cluster.getCommonFeatureLevel();
            if (possible > 0 && possible <= now) {
                console.println("the cluster uses feature level " + now + ", the highest that all its nodes support");
                return ExitStatus.OK.code();
            }
            if (possible > 0
                    && !confirmation.given(
                            console,
                            "This permanently raises the feature level from " + now + " to " + possible
                                    + ": no node can be downgraded to the previous release.")) {
                console.println("nothing was done");
                return ExitStatus.OK.code();
            }
            int level = connection.ask(
                    console,
                    () -> AdminMessages.of(client)
                            .clusterMessages()
                            .raiseFeatureLevel()
                            .join()
                            .getLevel());
            console.println("the cluster uses feature level " + level);
            return ExitStatus.OK.code();
        }
    }
}
