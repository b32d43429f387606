// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getTestAccessMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.TestAccessRequest;
import io.varve.proto.v1.TestAccessResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "test",
        description = {
            "Test whether ACLs allow a request.",
            "The output names the ACL that decides, and the role through which it applies."
                    + " The exit code is 5 if the request is denied."
        },
        footer = {
            "  varve acl test billing read topic:orders",
            "  varve acl test CN=billing write topic:orders --from 10.0.0.7",
            "  varve acl test oidc:jane read topic:sales-eu --group data-team",
            "  varve acl test sensors write mqtt:dev/42/temperature --mqtt-client-id 42"
        })
final class AclTest extends ReportCommand {
    @Parameters(
            index = "0",
            paramLabel = "PRINCIPAL",
            description =
                    "A user name, a certificate subject such as CN=billing, a token's principal such as oidc:jane,"
                            + " or Role:NAME for a client that has only this role.")
    private String principal = "";

    @Parameters(index = "1", paramLabel = "OPERATION", description = "The operation: " + AclCommand.OPERATIONS + ".")
    private String operation = "";

    @Parameters(
            index = "2",
            paramLabel = "RESOURCE",
            description =
                    "The resource: topic:NAME, group:NAME, transactional-id:NAME, subject:NAME, mqtt:FILTER or cluster.")
    private String resource = "";

    @Option(
            names = "--from",
            paramLabel = "ADDRESS",
            description = "The IP address that the client connects from (default: none, so only ACLs for any"
                    + " address match).")
    private String host = "";

    @Option(
            names = "--mqtt-client-id",
            paramLabel = "ID",
            description =
                    "The client id that %%c stands for in the ACLs of MQTT topics (default: none, so such an ACL can deny, but not allow).")
    private String mqttClientId = "";

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "A group that the client's access token names, not a consumer group. May be repeated.")
    private List<String> groups = List.of();

    @Override
    protected int run() {
        new AclInput(List.of())
                .request(AclWords.ANY, operation, resource, host); // Validate all but the principal before connecting.
        AdminCalls calls = connect();
        AclInput input = AclInput.of(calls);
        AccessRule access = input.request(principal, operation, resource, host);
        var request = TestAccessRequest.newBuilder()
                .setPrincipal(access.getPrincipal())
                .setHost(host.isBlank() ? "" : access.getHost())
                .setOperation(access.getOperation())
                .setResource(access.getResource())
                .setName(access.getName())
                .setMqttClientId(mqttClientId)
                .addAllGroups(groups.stream().map(AclInput::group).toList())
                .build();
        TestAccessResponse answer = calls.call(getTestAccessMethod(), request);
        input.printNotes(console());
        AclMode.noteUnlessEnforced(console(), calls);
        if (output.json()) {
            println(ProtoJson.of(answer));
        } else {
            String why = answer.hasRule()
                    ? "by the ACL: " + AclSyntax.of(answer.getRule())
                    : answer.getAllowed() ? "as a super user" : "no ACL allows it";
            println((answer.getAllowed() ? "yes, " : "no, ") + why);
            if (!answer.getRoleMember().isEmpty()) {
                println("the role " + answer.getRule().getPrincipal().substring(AclWords.ROLE.length())
                        + " applies through its member " + AclWords.name(answer.getRoleMember()));
            }
        }
        return (answer.getAllowed() ? ExitStatus.OK : ExitStatus.DENIED).code();
    }
}
