// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "remove", aliases = "rm", description = "Take a rule away: the words of varve acl list.")
final class AclRemove implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(index = "0", paramLabel = "allow|deny", description = "Which of both it is.")
    private String kind = "";

    @Parameters(index = "1", paramLabel = "WHO", description = "Whom it names.")
    private String who = "";

    @Parameters(index = "2", paramLabel = "OPERATION", description = "What it is about.")
    private String operation = "";

    @Parameters(index = "3", paramLabel = "THING", description = "What to.")
    private String thing = "";

    @Option(names = "--from", paramLabel = "ADDRESS", description = "The address that it names, if it does.")
    private String host = "";

    @Option(names = "--literal", description = "Take the resource's name exactly as written: a final * is part of it.")
    private boolean isLiteral;

    AclRemove(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        String word = kind.toLowerCase(Locale.ROOT);
        if (!word.matches("allow|deny")) {
            throw CommandFailure.usage("\"" + kind + "\" is neither allow nor deny", "varve acl list shows the rules");
        }
        AccessRule exact = RuleText.of(word.equals("allow"), who, operation, thing, host, isLiteral);
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            List<AccessRule> stored =
                    connection.ask(console, () -> calls.rules().join()).getRulesList();
            AccessRule acl = AclInput.of(console, connection, calls)
                    .find(stored, exact)
                    .orElseThrow(() -> new CommandFailure(
                            ExitStatus.NOT_FOUND,
                            "RESOURCE_NOT_FOUND",
                            "there is no rule \"" + RuleText.of(exact) + "\"",
                            "varve acl list shows them"));
            var request = ChangeRulesRequest.newBuilder().addRemoved(acl).build();
            connection.ask(console, () -> calls.changeRules(request).join());
            console.println("removed: " + RuleText.of(acl));
        }
        return ExitStatus.OK.code();
    }
}
