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
import io.varve.proto.v1.TestAccessRequest;
import io.varve.proto.v1.TestAccessResponse;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "test",
        description = {
            "Test whether ACLs allow a request.",
            "The output names the ACL that decides. The exit code is 5 if the request is denied."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve acl test billing read topic:orders",
            "  varve acl test CN=billing write topic:orders --from 10.0.0.7",
            "  varve acl test sensors write mqtt:dev/42/temperature --mqtt-client-id 42"
        })
final class AclTest implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(
            index = "0",
            paramLabel = "PRINCIPAL",
            description = "A user name, or a certificate subject such as CN=billing.")
    private String who = "";

    @Parameters(index = "1", paramLabel = "OPERATION", description = "The operation: " + AclCommand.OPERATIONS + ".")
    private String operation = "";

    @Parameters(
            index = "2",
            paramLabel = "RESOURCE",
            description = "The resource: topic:NAME, group:NAME, transactional-id:NAME, mqtt:FILTER or cluster.")
    private String thing = "";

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

    AclTest(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        new AclInput(List.of())
                .request(AclWords.ANY, operation, thing, host); // Only the principal needs the cluster to be checked.
        TestAccessResponse answer;
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            AclInput input = AclInput.of(console, connection, calls);
            AccessRule question = input.request(who, operation, thing, host);
            var request = TestAccessRequest.newBuilder()
                    .setPrincipal(question.getPrincipal())
                    .setHost(host.isBlank() ? "" : question.getHost())
                    .setOperation(question.getOperation())
                    .setResource(question.getResource())
                    .setName(question.getName())
                    .setMqttClientId(mqttClientId)
                    .build();
            answer = connection.ask(console, () -> calls.test(request).join());
            input.printNotes(console);
            AclMode.noteUnlessEnforced(console, connection, calls);
        }
        if (output.json()) {
            console.println(ProtoJson.of(answer));
        } else {
            String why = answer.hasRule()
                    ? "by the ACL: " + AclSyntax.of(answer.getRule())
                    : answer.getAllowed() ? "as a super user" : "no ACL allows it";
            console.println((answer.getAllowed() ? "yes, " : "no, ") + why);
        }
        return (answer.getAllowed() ? ExitStatus.OK : ExitStatus.DENIED).code();
    }
}
