// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeProtectionMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeProtectionResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "protection",
        description = {
            "Show what a disaster would lose now.",
            "It lists what the backup or this standby lacks, the age of the restore point, and what holds it back. The exit code is 10"
                    + " unless a backup or a link of the whole cluster is complete and current."
        },
        footer = {"  varve cluster protection", "  varve cluster protection --watch --exit-when-protected"})
final class ProtectionCommand extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Option(names = "--exit-when-protected", description = "With --watch, exit as soon as the protection is complete.")
    private boolean exitWhenProtected;

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), new WatchOptions.View() {
            private boolean isComplete;

            @Override
            public int show() {
                DescribeProtectionResponse response = calls.call(getDescribeProtectionMethod());
                isComplete = response.getComplete();
                print(response, () -> render(response));
                return (isComplete ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
            }

            @Override
            public boolean again() {
                return !(exitWhenProtected && isComplete);
            }
        });
    }

    private static String render(DescribeProtectionResponse response) {
        Table copies = new Table("COPY", ">RESTORE-POINT", ">CONSISTENT-POINT", ">LAG", ">PROBLEMS");
        StringBuilder findings = new StringBuilder();
        for (ClusterCopy copy : response.getCopiesList()) {
            copies.row(
                    copy.getName(),
                    copy.hasRestorePointAgeMs() ? Units.span(copy.getRestorePointAgeMs()) + " ago" : "-",
                    copy.hasConsistentPointAgeMs() ? Units.span(copy.getConsistentPointAgeMs()) + " ago" : "-",
                    copy.hasLag() ? Units.grouped(copy.getLag()) : "-",
                    Units.grouped(copy.getProblemsCount()));
            findings.append(table("PROBLEM of " + copy.getName(), copy.getProblemsList()));
            findings.append(table("NOTICE of " + copy.getName(), copy.getNoticesList()));
        }
        return response.getSummary() + "\n" + copies.render() + findings;
    }

    private static String table(String title, List<ClusterProblem> findings) {
        Table table = new Table(title, "WHAT", "NEXT");
        findings.forEach(one ->
                table.row(one.getReason(), Table.printable(one.getMessage()), Table.printable(one.getNextStep())));
        return findings.isEmpty() ? "" : "\n" + table.render();
    }
}
