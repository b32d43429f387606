// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.AcksOption;
import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.schema.VersionName;
import io.varve.client.Acks;
import io.varve.client.BufferFull;
import io.varve.client.Codec;
import io.varve.client.ConditionalAppend;
import io.varve.client.Header;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.ReadPosition;
import io.varve.client.RecordMetadata;
import io.varve.client.TopicDescription;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.json.Times;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "produce",
        description = {
            "Write records to a topic.",
            "The command sends one VALUE, or each line of a file or of standard input. By default, it sends the bytes unchanged, so a carriage return is part of the record."
                    + " The exit code is 0 only if every record was acknowledged (with --acks 0: sent).",
        },
        footer = {
            "  varve produce orders -k order-1 -H source=web '{\"id\":1}'",
            "  # Send each line of a file as a record.",
            "  varve produce logs --from-file /var/log/syslog",
            "  # Send each row of a CSV file as a JSON object, with a key.",
            "  varve produce orders -f csv --key-field id --from-file orders.csv",
            "  # Read tab-separated keys and values.",
            "  printf 'k1\\tv1\\n' | varve produce orders -f '%%k\\t%%v\\n'",
            "  # Encode JSON with a registered schema.",
            "  varve produce orders --schema orders-value --from-file orders.jsonl",
            "  # Delete a key from a compacted topic.",
            "  varve produce orders -k order-1 --tombstone",
            "  # Have queues deliver a record in ten minutes.",
            "  varve produce mails --delay 10m 'a reminder'",
            "",
            "Format fields (-f):",
            "  %%k %%v                   key, value",
            "  %%p %%d                   partition, timestamp in ms",
            "  %%K %%V                   length in bytes of the key or value that follows;",
            "                          -1 for null, which makes a value a tombstone",
            "  %%H                      number of headers that follow",
            "  %%h{...}                 the format of each header, with %%k %%v %%K %%V",
            "  \\n \\t \\r \\0 \\\\ \\xHH %%%%  escapes; %%%% is a percent sign",
        })
public final class ProduceCommand extends ClientCommand {
    /** The minimum delivery timeout of bulk input. A shorter --timeout is meant for single requests, and buffered records take longer. */
    private static final Duration MIN_BULK_DELIVERY_TIMEOUT = Duration.ofSeconds(30);

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic to write to. It must exist.")
    private String topic = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "VALUE",
            description = "The value of a single record (default: read records from --from-file or standard input).")
    private @Nullable String value;

    @Option(
            names = "--tombstone",
            description =
                    "Send a single record with a null value, which deletes its key from a compacted topic. Needs -k.")
    private boolean tombstone;

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "The key of every record that has none in the input (default: no key).")
    private @Nullable String key;

    @Option(
            names = "--if-unchanged",
            paramLabel = "POSITION",
            description =
                    "Send the single record only if its key has not changed since this position, which varve get -o json prints. Otherwise the exit code is 4.")
    private @Nullable String unchangedSince;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "KEY=VALUE",
            description = "Add this header to every record. May be repeated.")
    private List<String> headers = new ArrayList<>();

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description =
                    "The partition of every record that has none in the input (default: chosen by the key's hash; records without a key are spread over all partitions).")
    private @Nullable Integer partition;

    @Option(
            names = "--acks",
            paramLabel = "0|1|all",
            defaultValue = "all",
            converter = AcksOption.class,
            description =
                    "Wait for no acknowledgement (0), for the leader (1), or for the in-sync replicas (default: ${DEFAULT-VALUE}).")
    private Acks acks = Acks.ALL;

    @Option(
            names = "--from-file",
            paramLabel = "FILE",
            description = "Read records from this file, or from standard input if FILE is - (default: standard input).")
    private @Nullable Path file;

    @Mixin
    private InputOptions formats = new InputOptions();

    @Option(
            names = {"-z", "--compression"},
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "The compression codec: none, gzip, snappy, lz4 or zstd (default: ${DEFAULT-VALUE}).")
    private Codec codec = Codec.NONE;

    @Mixin
    private DelayOptions delay = new DelayOptions();

    @Mixin
    private SchemaOptions schemas = new SchemaOptions();

    @Override
    protected int run() throws IOException {
        needs.topic("write", topic);
        for (String option : List.of("--key-schema", "--schema")) {
            String schema = spec().findOption(option).getValue();
            if (schema != null) {
                needs.subject("read", VersionName.parse(schema).subject());
            }
        }
        checkSingle();
        schemas.check();
        Supplier<Instant> dueTimes = delay.dueTimes();
        boolean single = value != null || tombstone;
        formats.check(spec());
        List<Header> parsedHeaders =
                headers.stream().map(ProduceCommand::header).toList();
        try (RecordInput input = single ? RecordInput.none() : RecordInput.open(file, console());
                VarveClient client = connection.client(console())) {
            int partitions = checkTopic(client);
            RecordEncoder encoder =
                    schemas.encoder(new AdminCalls(console(), connection, client), !single && formats.countsLines());
            Producer<byte[], byte[]> producer = client.producer()
                    .acks(acks)
                    .compression(codec)
                    .onBufferFull(BufferFull.BLOCK)
                    .deliveryTimeout(deliveryTimeout(single))
                    .build();
            RecordTemplate template = new RecordTemplate(topic, partition, bytes(key), parsedHeaders, dueTimes);
            if (single) {
                ProducerRecord<byte[], byte[]> record = template.of(bytes(value));
                return sendOne(producer, encoder == null ? record : encoder.encode(record));
            }
            try (RecordSource source = formats.source(
                    spec(),
                    encoder == null ? input : input.through(encoder.flushingWhenIdle(input.stream())),
                    schemas,
                    partitions,
                    notice -> note(input.name() + ": " + notice))) {
                new BulkProduce(console(), producer, template, acks, encoder).run(source, input);
            }
            return ExitStatus.OK.code();
        }
    }

    private Duration deliveryTimeout(boolean single) {
        Duration timeout = connection.timeout(console());
        return single || timeout.compareTo(MIN_BULK_DELIVERY_TIMEOUT) > 0 ? timeout : MIN_BULK_DELIVERY_TIMEOUT;
    }

    private int sendOne(Producer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> single) {
        RecordMetadata stored = connection.ask(
                console(),
                () -> unchangedSince == null
                        ? producer.sendSync(single)
                        : producer.sendIfSync(conditional(single, unchangedSince)));
        String offset = stored.hasOffset() ? "offset " + stored.offset() : "not acknowledged (acks=0)";
        println(stored.topic() + "  partition " + stored.partition() + "  " + offset + "  "
                + Times.rfc3339(stored.timestampMs()));
        return ExitStatus.OK.code();
    }

    private static ConditionalAppend<byte[], byte[]> conditional(
            ProducerRecord<byte[], byte[]> record, String position) {
        try {
            return record.ifUnchangedSince(ReadPosition.parse(position));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--if-unchanged: " + e.getMessage(), "take the position from varve get -o json");
        }
    }

    /** Checks that a single record on the command line is not combined with other input, and that a tombstone has a key. */
    private void checkSingle() {
        String what = tombstone ? "--tombstone" : "a VALUE";
        String other = tombstone && value != null ? "a VALUE" : file != null ? "--from-file" : formats.given();
        if ((value != null || tombstone) && other != null) {
            throw CommandFailure.usage(what + " cannot be combined with " + other, "omit one of them");
        }
        if (unchangedSince != null && (key == null || (value == null && !tombstone) || acks != Acks.ALL)) {
            throw CommandFailure.usage(
                    "--if-unchanged needs one record with a key, and --acks all",
                    "add -k KEY, and a VALUE or --tombstone");
        }
        if (tombstone && key == null) {
            throw CommandFailure.usage(
                    "--tombstone needs the key to delete", "add -k KEY, as in -k order-1 --tombstone");
        }
    }

    private static Header header(String text) {
        int equals = text.indexOf('=');
        if (equals < 1) {
            throw CommandFailure.usage("the header '" + text + "' is not KEY=VALUE", "write it as in -H source=cli");
        }
        return Header.of(text.substring(0, equals), text.substring(equals + 1));
    }

    /** Checks that the topic and the partition exist, because a producer would retry an unknown topic until its delivery timeout. Returns the number of partitions. */
    private int checkTopic(VarveClient client) {
        TopicDescription described = TopicLookup.describe(client, topic);
        int count = described.partitions().size();
        if (partition != null && (partition < 0 || partition >= count)) {
            throw TopicLookup.noSuchPartition(topic, partition, count);
        }
        return count;
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    /** Converts the error of one record to a failure that names the record's number and source. */
    static CommandFailure failureOf(String place, VarveException error, String source) {
        CommandFailure failure = Failures.of(error);
        return failure.withMessage(place + " of " + source + ": " + failure.message());
    }
}
