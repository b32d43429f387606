// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.proto.v1.ListQuotasResponse;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all quotas.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve quota list"})
final class QuotaList implements Callable<Integer> {

    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    QuotaList(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ListQuotasResponse all = connection.askSecurity(console, AccessMessages::quotas);
        Table table = new Table("WHO", ">PRODUCE", ">CONSUME");
        all.getQuotasList()
                .forEach(quota -> table.row(
                        AclSyntax.who(quota.getPrincipal()),
                        rate(quota.getProduceBytesPerSecond()),
                        rate(quota.getConsumeBytesPerSecond())));
        console.print(output.json() ? ProtoJson.of(all) + "\n" : table.render());
        return ExitStatus.OK.code();
    }

    static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "none" : Units.humanBytes((double) bytesPerSecond) + "/s";
    }
}
