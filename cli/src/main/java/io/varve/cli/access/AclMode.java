// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getSetAccessModeMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getWhoAmIMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.AccessMode;
import io.varve.proto.v1.SetAccessModeRequest;
import io.varve.proto.v1.WhoAmIResponse;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "mode",
        description = {
            "Show or change the ACL mode.",
                    "The mode applies to all nodes at once, and only a super user can change it. A cluster with security: on enforces ACLs unless another mode was chosen.",
            "off: ACLs are not checked.",
                    "observe: every request is allowed, and varve acl denied lists those that ACLs would deny.",
            "enforce: a request is denied unless an ACL allows it.",
        },
        footer = {
            "  varve acl mode",
            "  # Find missing ACLs before you enforce them.",
            "  varve acl mode observe",
            "  varve acl mode enforce"
        })
final class AclMode extends ClientCommand {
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

    static String describe(AccessMode mode) {
        return switch (mode) {
            case ACCESS_MODE_OBSERVE ->
                "observe: every request is allowed, and varve acl denied lists those that ACLs would deny";
            case ACCESS_MODE_ENFORCE -> "enforce: a request is denied unless an ACL allows it";
            default -> "off: ACLs are not checked";
        };
    }

    /** An ACL has no effect until the cluster enforces ACLs. */
    static void noteUnlessEnforced(Console console, AdminCalls calls) {
        // The command has succeeded, and the note is not worth a failure.
        boolean isUnenforced = calls.fetch(admin -> admin.call(getWhoAmIMethod())
                .handle((me, failure) -> failure == null && me.getMode() != AccessMode.ACCESS_MODE_ENFORCE));
        if (isUnenforced) {
            console.note("ACLs are not enforced, so every request passes; see `varve acl mode`");
        }
    }

    @Override
    protected int run() {
        Mode mode = wanted;
        AdminCalls calls = connect();
        if (mode != null) {
            needs.superUser();
            var request = SetAccessModeRequest.newBuilder().setMode(AccessMode.valueOf("ACCESS_MODE_" + mode));
            calls.call(getSetAccessModeMethod(), request.build());
        }
        WhoAmIResponse me = calls.call(getWhoAmIMethod());
        println(
                me.getExemptListenersCount() == 0
                        ? describe(me.getMode())
                        : "none chosen: ACLs are enforced, but only observed on the listeners without authentication ("
                                + String.join(", ", me.getExemptListenersList()) + ")");
        return ExitStatus.OK.code();
    }
}
