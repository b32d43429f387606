// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.AccessMode;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "mode",
        description = {
            "Show or change the ACL mode.",
                    "The mode applies to all nodes at once, and only a super user can change it.",
            "off: ACLs are not checked.",
                    "observe: every request is allowed, and varve acl denied lists those that ACLs would deny.",
            "enforce: a request is denied unless an ACL allows it.",
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve acl mode",
            "  # Find missing ACLs before you enforce them.",
            "  varve acl mode observe",
            "  varve acl mode enforce"
        })
final class AclMode implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "off|observe|enforce",
            description = "The new mode. If omitted, the current mode is shown.")
    private @Nullable Mode wanted;

    private enum Mode {
        OFF,
        OBSERVE,
        ENFORCE
    }

    AclMode(Console console) {
        this.console = console;
    }

    static String describe(AccessMode mode) {
        return switch (mode) {
            case ACCESS_MODE_OBSERVE ->
                "observe: every request is allowed, and varve acl denied lists those that ACLs would deny";
            case ACCESS_MODE_ENFORCE -> "enforce: a request is denied unless an ACL allows it";
            default -> "off: ACLs are not checked";
        };
    }

    /** An ACL has no effect until the cluster enforces ACLs. */
    static void noteUnlessEnforced(Console console, ConnectionOptions connection, AccessMessages calls) {
        // The command has succeeded, and the note is not worth a failure.
        boolean isIdle = connection.ask(
                console,
                () -> calls.whoAmI()
                        .handle((me, failure) -> failure == null && me.getMode() != AccessMode.ACCESS_MODE_ENFORCE)
                        .join());
        if (isIdle) {
            console.err().println("note: ACLs are not enforced, so every request passes; see `varve acl mode`");
        }
    }

    @Override
    public Integer call() {
        Mode mode = wanted;
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            if (mode != null) {
                connection.ask(
                        console,
                        () -> calls.setMode(AccessMode.valueOf("ACCESS_MODE_" + mode))
                                .join());
            }
            console.println(describe(
                    connection.ask(console, () -> calls.whoAmI().join()).getMode()));
        }
        return ExitStatus.OK.code();
    }
}
