// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListRulesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ListRulesResponse;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all ACLs and show the ACL mode.",
        footer = {"  varve acl list"})
final class AclList extends ReportCommand {
    @Override
    protected int run() {
        AdminCalls calls = connect();
        ListRulesResponse rules = calls.call(getListRulesMethod(), Requests.listRules());
        AclInput input = AclInput.of(calls);
        if (output.json()) {
            println(ProtoJson.of(rules));
            return ExitStatus.OK.code();
        }
        rules.getRulesList().forEach(rule -> println(AclSyntax.of(rule)));
        for (AccessRule acl : rules.getRulesList()) {
            input.problem(acl)
                    .ifPresent(cause ->
                            note("an ACL can never match, because " + cause + "; remove it: " + AclWords.removal(acl)));
        }
        printlnToErr(AclMode.describe(rules.getMode()));
        return ExitStatus.OK.code();
    }
}
