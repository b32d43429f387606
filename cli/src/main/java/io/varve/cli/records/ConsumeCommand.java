// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static io.varve.proto.v1.SchemaServiceGrpc.getDecodeValuesMethod;

import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Units;
import io.varve.client.Isolation;
import io.varve.client.Node;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        description = {
            "Read records from topics and print them.",
            "By default, the command prints the bytes of each value followed by a line feed. It starts at the beginning of"
                    + " each partition, and stops at the high watermark that the partition had when the command started.",
        },
        footer = {
            "  varve consume orders",
            "  # Print the last hour with partition, offset, time and key.",
            "  varve consume orders --from @-1h -f '%%p:%%o %%d{rfc3339} %%k %%v\\n'",
            "  # Follow new records as JSON Lines.",
            "  varve consume orders --from end -F -o jsonl",
            "  # Export JSON values for a spreadsheet.",
            "  varve consume orders -o csv > orders.csv",
            "  # Print Avro, Protobuf and JSON Schema records as JSON.",
            "  varve consume orders --decode",
            "  # Consume as a member of a consumer group.",
            "  varve consume orders -g billing -F",
            "  # Take one record from a queue.",
            "  varve consume mails --queue mailers -n 1",
            "  # Run a program for each record of a queue, eight at a time.",
            "  varve consume mails --queue mailers -F --exec ./send --concurrency 8",
            "  # Copy a topic exactly, without aborted and open transactions.",
            "  varve consume orders -o jsonl | varve produce copy -f jsonl",
            "",
            "Positions (--from, --to):",
            "  beginning, end          the log start offset, the last stable offset",
            "                          (with read_uncommitted, the high watermark)",
            "  42                      an offset",
            "  @2026-01-31T12:00:00Z   a timestamp; records on its other side are omitted",
            "  @2026-01-31             the same for midnight UTC",
            "  @1767225600000          the same for milliseconds since 1970",
            "  @-1h                    the same for one hour ago",
            "",
            "Format fields (-f):",
            "  %%t %%p %%o %%e             topic, partition, offset, leader epoch",
            "  %%k %%v                   key, value; nothing is printed for null",
            "  %%v{hex} %%v{base64}      the value in hex or base64; also for %%k and %%t",
            "  %%d                      timestamp in ms; also %%d{seconds} and %%d{rfc3339}",
            "  %%h                      headers; %%h{%%k=%%v,} sets the format of each header",
            "  %%T %%K %%V                length in bytes of topic, key, value; -1 for null",
            "  %%H                      number of headers",
            "  %%i                      number of records printed before this one",
            "  %%c                      delivery count with --queue, starting at 1",
            "  %%[ %%] %%|                log start offset, high watermark, last stable offset,",
            "                          as they were when the command started",
            "  \\n \\t \\r \\0 \\\\ \\xHH %%%%  escapes; %%%% is a percent sign",
            "",
            "Input of a command (--exec):",
            "  standard input          the value, or the record as -f or -o gives it;",
            "                          -f '%%v\\n' adds a line feed",
            "  $VARVE_RECORD_KEY       the key, if it is text",
            "  $VARVE_RECORD_...       KEY_BASE64, TOPIC, PARTITION, OFFSET, TIMESTAMP,",
            "                          QUEUE and DELIVERY_COUNT",
        })
public final class ConsumeCommand extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topics to read.")
    private List<String> topics = List.of();

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description = "Where to start in each partition: beginning, end, an offset or @TIME (default: beginning).")
    private @Nullable String from;

    @Option(
            names = "--to",
            paramLabel = "POSITION",
            description =
                    "Where to stop in each partition, exclusive; accepts the same values as --from (default: end).")
    private @Nullable String to;

    @Option(
            names = {"-n", "--num"},
            paramLabel = "N",
            converter = Units.Count.class,
            description = "Stop after N records in total, such as 5 or 10k (default: no limit).")
    private @Nullable Long limit;

    @Option(
            names = "--tail",
            paramLabel = "N",
            converter = Units.Count.class,
            description =
                    "Start with the last N records of each partition, up to 1m. With -F, newer records follow them.")
    private @Nullable Long tail;

    @Option(
            names = {"-F", "--follow"},
            description = "Keep waiting for new records until Ctrl-C.")
    private boolean follow;

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N[,N...]",
            split = ",",
            hideParamSyntax = true,
            description = "Read only these partitions (default: all).")
    private List<Integer> partitions = List.of();

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "Print only the records with this key, which is its history.")
    private @Nullable String key;

    @Option(
            names = "--resume",
            paramLabel = "POSITIONS",
            split = ",",
            hideParamSyntax = true,
            description = "Read only these partitions, each from its own offset, such as orders:0=42,orders:1=7. The"
                    + " command prints this option when it stops at a malformed batch.")
    private Map<String, Long> resumed = new LinkedHashMap<>();

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description =
                    "Consume as a member of this consumer group, and commit the offsets of printed records. --from applies"
                            + " only to partitions without a committed offset. Cannot be combined with --to, --tail or -p.")
    private @Nullable String group;

    @Option(
            names = "--skip-deleted",
            description =
                    "With --group, continue at the log start offset if records were deleted before the group read them (default: fail).")
    private boolean skipsDeleted;

    @Mixin
    private QueueOptions queue = new QueueOptions();

    @Option(
            names = {"--isolation", "--isolation-level"},
            paramLabel = "LEVEL",
            converter = IsolationOption.class,
            description =
                    "With read_committed, skip the records of aborted transactions, and treat the first open transaction as the end of a"
                            + " partition. With read_uncommitted, print all records (default: read_committed).")
    private Isolation isolation = Isolation.READ_COMMITTED;

    @Option(
            names = "--rack",
            paramLabel = "RACK",
            description = "Read from in-sync replicas in this rack, if the nodes have replica.selector: rack"
                    + " (default: read from the leaders).")
    private String rack = "";

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "Print each record in this format; the fields are listed below (default: '%%v\\n').")
    private @Nullable String format;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "raw|json|jsonl|csv",
            defaultValue = "raw",
            description =
                    "Print the values (raw), one JSON array (json), one JSON object per line (jsonl), or the fields of JSON values as a table for spreadsheets (csv). In JSON, offsets are numbers, and data"
                            + " that is not UTF-8 is in keyBase64 and valueBase64 (default: ${DEFAULT-VALUE}).")
    private Style style = Style.RAW;

    @Option(
            names = "--decode",
            description =
                    "Replace keys and values that carry a schema id with their JSON text, using the schema registry."
                            + " All others are printed unchanged. With --exec, only the standard input is decoded, and a value that"
                            + " has an id but cannot be decoded fails its delivery.")
    private boolean decode;

    @Mixin
    private CsvPrinter.Options csv = new CsvPrinter.Options();

    /** The limit of {@code --tail}, which holds the offsets of that many records in memory. */
    private static final long MAX_TAIL = 1_000_000;

    enum Style {
        RAW,
        JSON,
        JSONL,
        CSV;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        needs.topics("read", topics);
        queue.name().or(() -> Optional.ofNullable(group)).ifPresent(name -> needs.group("read", name));
        checkOptions();
        chooseStyle();
        ReadPlan.Request request;
        RecordPrinter printer;
        try {
            Instant now = Instant.now();
            request = new ReadPlan.Request(
                    topics,
                    partitions,
                    from == null ? new Position.Beginning() : Position.parse(from, now),
                    to == null ? new Position.End() : Position.parse(to, now),
                    follow,
                    new LogBounds.View(
                            isolation, style != Style.RAW || (format != null && format.matches("(?s).*%\\|.*"))));
            printer = printer();
        } catch (InvalidFormatException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), formatHint());
        }
        List<String> distinct = topics.stream().distinct().toList();
        long most = limit == null ? Long.MAX_VALUE : limit;
        try (VarveClient client = connection.client(console(), rack)) {
            noteUnknownRack(client);
            RecordDecoder decoder = decode ? decoder(client) : null;
            printer = decoder == null ? printer : decoder.printingTo(printer);
            if (queue.name().isPresent()) {
                var work = new QueueOptions.Request(distinct, most, follow);
                RecordProcess.Input input = decoder == null ? commandInput() : decoder.feeding(commandInput());
                queue.run(console(), connection, client, work, printer, input);
                return ExitStatus.OK.code();
            }
            ResumeHint resume = new ResumeHint(spec(), topics, limit);
            if (group != null) {
                var reading = new GroupReading.Request(
                        group, distinct, request.from().start(), follow, skipsDeleted, most, request.view());
                new GroupReading(console(), printer, reading, resume).run(client);
                return ExitStatus.OK.code();
            }
            ReadPlan whole = connection.ask(console(), () -> ReadPlan.create(client, request, resumed));
            ReadPlan plan = tail == null
                    ? whole
                    : TailSearch.narrow(client, whole, Math.toIntExact(tail), connection.timeout(console()));
            if (key != null) {
                KeyFilter filter = new KeyFilter(key.getBytes(StandardCharsets.UTF_8), printer);
                plan = filter.narrow(client, plan);
                printer = filter;
            }
            plan.notices().forEach(this::note);
            new Reading(
                            console(),
                            plan,
                            printer,
                            most,
                            () -> connection.waitFor("the remaining records", console()),
                            resume)
                    .run(client);
        }
        return ExitStatus.OK.code();
    }

    private void chooseStyle() {
        if (format != null && format.matches("(?i)jsonl?|csv")) {
            style = Style.valueOf(format.toUpperCase(Locale.ROOT));
            format = null;
        }
        if (csv.isGiven() && style != Style.CSV) {
            throw CommandFailure.usage("--columns, --separator and --decimal-mark apply only to CSV", "add -o csv");
        }
    }

    /** Suggests {@code --tail} for a negative offset, which in kcat counts from the end. */
    private String formatHint() {
        return from != null && from.matches("-\\d+")
                ? "use --tail " + from.substring(1) + " to start that many records before the end"
                : "see varve consume --help";
    }

    private RecordDecoder decoder(VarveClient client) {
        AdminMessages schemas = AdminMessages.of(client);
        return new RecordDecoder(
                console(),
                request -> schemas.call(getDecodeValuesMethod(), request).join());
    }

    private void checkOptions() throws InterruptedException {
        queue.check(
                spec().commandLine().getParseResult().matchedOptions().stream()
                        .map(OptionSpec::longestName)
                        .toList(),
                format);
        boolean startsAtOffset = from != null
                && (from.matches("\\d+")
                        || Position.parseTime(from, Instant.now()).isEmpty());
        if (!resumed.isEmpty() && (startsAtOffset || tail != null || group != null || !partitions.isEmpty())) {
            throw CommandFailure.usage(
                    "--from without a time, --tail, --partitions and --group cannot be combined with --resume",
                    "omit those options, or omit --resume");
        }
        if (key != null && (group != null || tail != null || queue.name().isPresent())) {
            throw CommandFailure.usage(
                    "--key cannot be combined with --group, --queue or --tail",
                    "omit those options, or get the key's latest value with varve get");
        }
        if (skipsDeleted && group == null) {
            throw CommandFailure.usage("--skip-deleted requires --group", "add -g GROUP, or omit it");
        }
        if (follow && to != null) {
            throw CommandFailure.usage("--follow cannot be combined with --to " + to, "omit one of them");
        }
        if (format != null && style != Style.RAW) {
            throw CommandFailure.usage("--format cannot be combined with --output " + style, "omit one of them");
        }
        if (tail != null && (from != null || tail > MAX_TAIL)) {
            throw from != null
                    ? CommandFailure.usage("--tail " + tail + " cannot be combined with --from", "omit one of them")
                    : CommandFailure.usage(
                            "--tail must be at most " + Units.grouped(MAX_TAIL) + ", not " + Units.grouped(tail),
                            "use --from with an offset or a time");
        }
        if (group != null && (to != null || tail != null || !partitions.isEmpty())) {
            throw CommandFailure.usage(
                    "--to, --tail and --partitions cannot be combined with --group, because the group assigns the partitions and offsets",
                    "omit those options, or omit --group");
        }
    }

    /** Warns if no node is in the rack, because a misspelled name would silently cause cross-rack traffic. */
    private void noteUnknownRack(VarveClient client) {
        if (rack.isBlank()) {
            return;
        }
        List<String> racks = connection
                .ask(console(), () -> client.admin().describeCluster().join())
                .nodes()
                .stream()
                .map(Node::rack)
                .filter(name -> !name.isEmpty())
                .distinct()
                .sorted()
                .toList();
        if (!racks.contains(rack.strip())) {
            note("no node is in rack '" + rack + "', so the records come from the leaders; "
                    + (racks.isEmpty() ? "set node.rack on the nodes" : "the racks are " + String.join(", ", racks)));
        }
    }

    private RecordPrinter printer() throws IOException {
        if (format != null) {
            return checked(
                    RecordPrinter.formatted(
                            RecordFormat.parse(format), console().out()),
                    format);
        }
        return switch (style) {
            case RAW -> checked(RecordPrinter.raw(console().out()), "%v\\n");
            case JSON -> JsonPrinter.array(console().out());
            case JSONL -> JsonPrinter.lines(console().out());
            case CSV ->
                new CsvPrinter(
                        console().out(),
                        csv,
                        !follow && group == null && queue.name().isEmpty());
        };
    }

    private RecordProcess.Input commandInput() {
        if (format != null) {
            return RecordFormat.parse(format)::write;
        }
        return switch (style) {
            case RAW -> RecordProcess.Input.VALUE;
            case JSON, JSONL -> (record, out) -> JsonPrinter.lines(out).print(record);
            case CSV -> (record, out) -> new CsvPrinter(out, csv, false).print(record);
        };
    }

    /** Adds a check for ambiguous output, unless standard output is a terminal: a program could misread such output without noticing. */
    private RecordPrinter checked(RecordPrinter printer, String written) {
        return console().terminals().contains("1") ? printer : OutputCheck.of(printer, written);
    }
}
