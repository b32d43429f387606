// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getChangeRulesMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getListRulesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        aliases = "rm",
        description = {"Remove an ACL.", "Write the ACL as varve acl list prints it."},
        footer = {
            "  varve acl remove allow billing read topic:orders",
            "  varve acl remove deny billing write 'topic:payments-*' --from 10.0.0.7"
        })
final class AclRemove extends ClientCommand {
    @Parameters(index = "0", paramLabel = "allow|deny", description = "The permission type of the ACL.")
    private String kind = "";

    @Parameters(
            index = "1",
            paramLabel = "PRINCIPAL",
            description = "The principal of the ACL: a user name, a certificate subject, Role:NAME, or '*'.")
    private String principal = "";

    @Parameters(index = "2", paramLabel = "OPERATION", description = "The operation: " + AclCommand.OPERATIONS + ".")
    private String operation = "";

    @Parameters(index = "3", paramLabel = "RESOURCE", description = AclCommand.RESOURCE_HELP)
    private String resource = "";

    @Option(
            names = "--from",
            paramLabel = "ADDRESS",
            description = "The IP address of the ACL, if it is restricted to one.")
    private String host = "";

    @Option(names = "--literal", description = "Treat a final * as part of the resource name instead of as a wildcard.")
    private boolean isLiteral;

    @Override
    protected int run() {
        needs.cluster("alter");
        String word = kind.toLowerCase(Locale.ROOT);
        if (!word.matches("allow|deny")) {
            throw CommandFailure.usage(
                    "\"" + kind + "\" is neither allow nor deny", "write the ACL as varve acl list prints it");
        }
        AccessRule exact = AclSyntax.of(word.equals("allow"), principal, operation, resource, host, isLiteral);
        AdminCalls calls = connect();
        List<AccessRule> stored =
                calls.call(getListRulesMethod(), Requests.listRules()).getRulesList();
        AccessRule acl = AclInput.of(calls)
                .find(stored, exact)
                .orElseThrow(() -> CommandFailure.notFound(
                        "there is no ACL \"" + AclSyntax.of(exact) + "\"", "list the ACLs with varve acl list"));
        var request = ChangeRulesRequest.newBuilder().addRemoved(acl).build();
        calls.call(getChangeRulesMethod(), request);
        println("removed: " + AclSyntax.of(acl));
        return ExitStatus.OK.code();
    }
}
