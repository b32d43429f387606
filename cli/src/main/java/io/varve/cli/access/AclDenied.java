// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.Table;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ListRefusalsResponse;
import io.varve.proto.v1.Refusal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "denied",
        description = {
            "List the requests that ACLs have denied.",
            "The list covers every live node since its last start. In observe mode, it shows the"
                    + " requests that would have been denied."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve acl denied"})
final class AclDenied implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    AclDenied(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ListRefusalsResponse refusals;
        try (VarveClient client = connection.client(console)) {
            refusals = connection.ask(
                    console,
                    () -> AdminMessages.of(client).securityMessages().refusals().join());
        }
        if (output.json()) {
            console.println(ProtoJson.of(refusals));
            return ExitStatus.OK.code();
        }
        Table table = new Table("WHO", "OPERATION", "THING", "FROM", ">TIMES", "LAST");
        for (Refusal one : refusals.getRefusalsList()) {
            table.row(
                    AclSyntax.who(one.getPrincipal()),
                    AclWords.of(one.getOperation()),
                    Table.printable(AclWords.resource(one.getResource(), one.getName(), false)),
                    one.getHost(),
                    one.getCount(),
                    Instant.ofEpochMilli(one.getLastMs()).truncatedTo(ChronoUnit.SECONDS));
        }
        console.print(table.render());
        return ExitStatus.OK.code();
    }
}
