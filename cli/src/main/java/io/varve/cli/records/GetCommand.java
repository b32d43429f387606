// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.protobuf.ByteString;
import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.ExitStatus;
import io.varve.client.ConsumerRecord;
import io.varve.proto.v1.GetRequest;
import io.varve.proto.v1.GetResponse;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.StoredRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        description = {
            "Print the latest value of a key.",
            "The node reads the log backwards until it finds a committed record with the key. In a topic without key.conditions it searches all"
                    + " partitions, and the newest timestamp wins. The exit code is 8 if the key has no record or was deleted."
        },
        footer = {
            "  varve get accounts ann",
            "  # Also print the position for varve produce --if-unchanged.",
            "  varve get accounts ann -o json"
        })
public final class GetCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic to search.")
    private String topic = "";

    @Parameters(index = "1", paramLabel = "KEY", description = "The key, as text.")
    private String key = "";

    @Option(
            names = {"-o", "--output"},
            paramLabel = "raw|json",
            defaultValue = "raw",
            description =
                    "Print the value (raw), or an object with the partition, the record or null, and the position for"
                            + " produce --if-unchanged (default: ${DEFAULT-VALUE}).")
    private Style style = Style.RAW;

    @Option(names = "--decode", description = "Replace a value that carries a schema id with its JSON text.")
    private boolean decode;

    enum Style {
        RAW,
        JSON;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Override
    protected int run() throws IOException {
        needs.topic("read", topic);
        AdminCalls calls = connect();
        GetRequest request = GetRequest.newBuilder()
                .setTopic(topic)
                .setKey(ByteString.copyFromUtf8(key))
                .build();
        GetResponse found = calls.longCall("the search", RecordServiceGrpc.getGetMethod(), request);
        boolean hasValue = found.getRecord().hasValue();
        if (style != Style.RAW) {
            ByteArrayOutputStream record = new ByteArrayOutputStream();
            if (found.hasRecord()) {
                print(found, JsonPrinter.lines(record), calls);
            }
            // A position has no character that JSON escapes.
            println("{\"partition\":%d,\"position\":%s,\"record\":%s}"
                    .formatted(
                            found.getPartition(),
                            found.getPosition().isEmpty() ? "null" : '"' + found.getPosition() + '"',
                            found.hasRecord()
                                    ? record.toString(StandardCharsets.UTF_8).strip()
                                    : "null"));
        } else if (hasValue) {
            print(found, RecordPrinter.raw(console().out()), calls);
        }
        if (!hasValue) {
            note("the key"
                    + (found.hasRecord()
                            ? " was deleted at offset " + found.getRecord().getOffset() + " of " + topic + ":"
                                    + found.getPartition()
                            : " has no record in topic " + topic));
        }
        return (hasValue ? ExitStatus.OK : ExitStatus.NO_VALUE).code();
    }

    private void print(GetResponse found, RecordPrinter plain, AdminCalls calls) throws IOException {
        StoredRecord stored = found.getRecord();
        var record = new ConsumerRecord<byte[], byte[]>(
                topic,
                found.getPartition(),
                stored.getOffset(),
                stored.getTimestampMs(),
                stored.getLeaderEpoch(),
                stored.getKey().toByteArray(),
                stored.hasValue() ? stored.getValue().toByteArray() : null,
                stored.getHeadersList().stream()
                        .map(header -> RecordSource.header(
                                header.getKey(),
                                header.hasValue() ? header.getValue().toByteArray() : null))
                        .toList());
        RecordPrinter printer = decode
                ? new RecordDecoder(
                                console(), request -> calls.call(SchemaServiceGrpc.getDecodeValuesMethod(), request))
                        .printingTo(plain)
                : plain;
        printer.expect(List.of(record));
        printer.print(new ReadRecord(record, ReadRecord.UNKNOWN_LOG, 0));
        Reading.end(printer, console());
    }
}
