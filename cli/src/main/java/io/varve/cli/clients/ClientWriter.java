// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.clients;

import static io.varve.proto.v1.ClientServiceGrpc.getFindWriterMethod;

import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.client.TopicPartition;
import io.varve.json.Times;
import io.varve.proto.v1.FindWriterRequest;
import io.varve.proto.v1.FindWriterResponse;
import io.varve.proto.v1.RecordWriter;
import java.util.OptionalInt;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "writer",
        description = {
            "Show the user, host and client id that wrote a record.",
            "Nodes remember in memory who has used a producer id. A record of a producer that is not idempotent has none, so all"
                    + " such writers of the topic are listed."
        },
        footer = {"  varve client writer orders:2 1017"})
final class ClientWriter extends ReportCommand {

    @Parameters(index = "0", paramLabel = "TOPIC:PARTITION", description = "The record's partition.")
    private PartitionName name = new PartitionName("", OptionalInt.empty());

    @Parameters(index = "1", paramLabel = "OFFSET", description = "The record's offset.")
    private long offset;

    @Override
    protected int run() {
        TopicPartition partition = name.single();
        needs.cluster("describe");
        needs.topic("describe", partition.topic());
        var request = FindWriterRequest.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setOffset(offset);
        FindWriterResponse answer = connect().call(getFindWriterMethod(), request.build());
        Table table = ClientColumns.table(">PRODUCER-ID", "LAST-WRITE");
        for (RecordWriter one : answer.getWritersList()) {
            ClientColumns.add(
                    table,
                    one.getClient(),
                    Table.orDash(answer.getProducerId()),
                    Times.rfc3339(one.getLastWriteMs() / 1000 * 1000));
        }
        print(answer, table::render);
        if (!answer.getDoubt().isEmpty()) {
            note(answer.getDoubt());
        }
        return ItemFailures.ofPartialList(answer.getErrorsList()).finish(output.json(), console());
    }
}
