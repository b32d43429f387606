// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ListRulesResponse;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all ACLs and show the ACL mode.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve acl list"})
final class AclList implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    AclList(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ListRulesResponse rules;
        AclInput input;
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            rules = connection.ask(console, () -> calls.rules().join());
            input = AclInput.of(console, connection, calls);
        }
        if (output.json()) {
            console.println(ProtoJson.of(rules));
            return ExitStatus.OK.code();
        }
        rules.getRulesList().forEach(rule -> console.println(AclSyntax.of(rule)));
        for (AccessRule acl : rules.getRulesList()) {
            input.problem(acl)
                    .ifPresent(cause -> console.err()
                            .println("note: an ACL can never match, because " + cause + "; remove it: "
                                    + AclWords.removal(acl)));
        }
        console.err().println(AclMode.describe(rules.getMode()));
        return ExitStatus.OK.code();
    }
}
