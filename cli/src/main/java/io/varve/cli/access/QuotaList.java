// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListQuotasMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.ListQuotasResponse;
import java.math.BigDecimal;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all quotas.",
        footer = {"  varve quota list"})
final class QuotaList extends ReportCommand {
    @Override
    protected int run() {
        ListQuotasResponse all = connect().call(getListQuotasMethod(), Requests.listQuotas());
        print(all, table(all)::render);
        return ExitStatus.OK.code();
    }

    /** The byte rates keep their columns, and the others follow. */
    static Table table(ListQuotasResponse all) {
        Table table = new Table("WHO", ">PRODUCE", ">CONSUME", ">REQUESTS", ">MUTATIONS", "CLIENT ID");
        all.getQuotasList()
                .forEach(quota -> table.row(
                        Table.orDash(Table.printable(AclSyntax.principalName(quota.getPrincipal()))),
                        rate(quota.getProduceBytesPerSecond()),
                        rate(quota.getConsumeBytesPerSecond()),
                        number(quota.getRequestPercentage(), "%"),
                        number(quota.getControllerMutationRate(), "/s"),
                        Table.orDash(Table.printable(quota.getClientId()))));
        return table;
    }

    static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "none" : Units.humanBytes((double) bytesPerSecond) + "/s";
    }

    static String number(double value, String unit) {
        return value == 0
                ? "none"
                : BigDecimal.valueOf(value).stripTrailingZeros().toPlainString() + unit;
    }
}
