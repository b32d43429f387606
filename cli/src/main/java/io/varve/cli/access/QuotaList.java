// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.proto.v1.ListQuotasResponse;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all quotas.",
        footer = {"  varve quota list"})
final class QuotaList extends ReportCommand {
    @Override
    protected int run() {
        ListQuotasResponse all = connect().security(AccessMessages::quotas);
        Table table = new Table("WHO", ">PRODUCE", ">CONSUME");
        all.getQuotasList()
                .forEach(quota -> table.row(
                        AclSyntax.who(quota.getPrincipal()),
                        rate(quota.getProduceBytesPerSecond()),
                        rate(quota.getConsumeBytesPerSecond())));
        print(all, table::render);
        return ExitStatus.OK.code();
    }

    static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "none" : Units.humanBytes((double) bytesPerSecond) + "/s";
    }
}
