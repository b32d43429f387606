// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Adds rules. */
abstract class AclChange implements Callable<Integer> {
    private final Console console;
    private final boolean allows;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(index = "0", paramLabel = "WHO", description = "A user, or * for everybody.")
    private String who = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "OPERATION", description = "What they do.")
    private @Nullable String operation;

    @Parameters(index = "2", arity = "0..1", paramLabel = "THING", description = "What to.")
    private @Nullable String thing;

    @Option(names = "--from", paramLabel = "ADDRESS", description = "Only when they call from there.")
    private String host = "";

    @Option(names = "--produce", paramLabel = "TOPIC", description = "All that producers of this topic need.")
    private List<String> produced = new ArrayList<>();

    @Option(names = "--consume", paramLabel = "TOPIC", description = "All that readers of this topic need.")
    private List<String> consumed = new ArrayList<>();

    @Option(names = "--group", paramLabel = "GROUP", description = "Be a member of this group.")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--literal", description = "Take the resource's name exactly as written: a final * is part of it.")
    private boolean isLiteral;

    AclChange(Console console, boolean allows) {
        this.console = console;
        this.allows = allows;
    }

    @Command(name = "allow", description = "Let somebody do something.")
    static final class Allow extends AclChange {
        Allow(Console console) {
            super(console, true);
        }
    }

    @Command(name = "deny", description = "Forbid somebody something, whatever else allows it.")
    static final class Deny extends AclChange {
        Deny(Console console) {
            super(console, false);
        }
    }

    @Override
    public Integer call() {
        if (operation != null && thing == null) {
            throw CommandFailure.usage(
                    "nothing is said of what " + who + " is to " + operation, "add topic:NAME, group:NAME or cluster");
        }
        if (operation == null && produced.isEmpty() && consumed.isEmpty() && groups.isEmpty()) {
            throw CommandFailure.usage(
                    "nothing is said of what " + who + " may do",
                    "for example: varve acl allow " + who + " --consume TOPIC --group GROUP");
        }
        acls(new AclInput(List.of()), AclWords.ANY); // Only the principal needs the cluster to be checked.
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            AclInput input = AclInput.of(console, connection, calls);
            List<AccessRule> acls = acls(input, who);
            var request = ChangeRulesRequest.newBuilder().addAllAdded(acls).build();
            connection.ask(console, () -> calls.changeRules(request).join());
            acls.forEach(acl -> console.println(RuleText.of(acl)));
            input.printNotes(console);
            AclMode.noteUnlessEnforced(console, connection, calls);
        }
        return ExitStatus.OK.code();
    }

    private List<AccessRule> acls(AclInput input, String principal) {
        List<AccessRule> acls = new ArrayList<>();
        if (operation != null && thing != null) {
            acls.add(input.acl(allows, principal, operation, thing, host, isLiteral));
        }
        produced.forEach(topic -> acls.add(input.acl(allows, principal, "write", "topic:" + topic, host, isLiteral)));
        consumed.forEach(topic -> acls.add(input.acl(allows, principal, "read", "topic:" + topic, host, isLiteral)));
        groups.forEach(group -> acls.add(input.acl(allows, principal, "read", "group:" + group, host, isLiteral)));
        return acls;
    }
}
