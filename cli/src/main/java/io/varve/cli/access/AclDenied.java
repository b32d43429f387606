// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListRefusalsMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.ListRefusalsResponse;
import io.varve.proto.v1.Refusal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;

@Command(
        name = "denied",
        description = {
            "List the requests that ACLs have denied.",
            "The list covers every live node since its last start. In observe mode, it shows the"
                    + " requests that would have been denied."
        },
        footer = {"  varve acl denied"})
final class AclDenied extends ReportCommand {
    @Override
    protected int run() {
        var request = ListRefusalsRequest.newBuilder().setIncludeMqtt(true).setIncludeSubjects(true);
        ListRefusalsResponse refusals = connect().call(getListRefusalsMethod(), request.build());
        Table table = new Table("WHO", "OPERATION", "THING", "FROM", ">TIMES", "LAST");
        for (Refusal one : refusals.getRefusalsList()) {
            table.row(
                    AclSyntax.principalName(one.getPrincipal()),
                    AclWords.of(one.getOperation()),
                    Table.printable(AclWords.resource(one.getResource(), one.getName(), false)),
                    one.getHost(),
                    one.getCount(),
                    Instant.ofEpochMilli(one.getLastMs()).truncatedTo(ChronoUnit.SECONDS));
        }
        print(refusals, table::render);
        return ExitStatus.OK.code();
    }
}
