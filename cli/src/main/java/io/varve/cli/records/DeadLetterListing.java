// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.Table;
import io.varve.client.ConsumerRecord;
import io.varve.client.Header;
import io.varve.client.Isolation;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.RedriveTopic;
import io.varve.json.Times;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints the dead letters of one queue or consumer group, which may share its dead-letter topic with others. Confined to one thread. */
public final class DeadLetterListing {
    private static final String HEADER_PREFIX = RedriveTopic.HEADER_PREFIX;
    private static final int CELL_CHARACTERS = 40;
    private static final int REASON_CHARACTERS = 80;

    /**
     * The options from the command line.
     *
     * @param skipped the offsets below which nothing is listed
     */
    public record Request(
            String queue, String topic, Position from, Map<TopicPartition, Long> skipped, long limit, boolean json) {}

    private final Console console;
    private final Request request;
    private final Table table = new Table("DIED", "PARTITION", ">OFFSET", ">DELIVERIES", "REASON", "KEY", "VALUE");
    private long listed;

    public DeadLetterListing(Console console, Request request) {
        this.console = console;
        this.request = request;
    }

    /** Returns the number of dead letters that were listed. */
    public long run(ConnectionOptions connection, VarveClient client) throws IOException {
        read(connection, client, printer());
        return listed;
    }

    void read(ConnectionOptions connection, VarveClient client, RecordPrinter printer) throws IOException {
        ReadPlan.Request all = new ReadPlan.Request(
                List.of(request.topic()),
                List.of(),
                request.from(),
                new Position.End(),
                false,
                new LogBounds.View(Isolation.READ_UNCOMMITTED, false));
        ReadPlan plan = connection
                .ask(console, () -> ReadPlan.create(client, all, Map.of()))
                .beginningAt((partition, range) ->
                        Math.max(range.begin(), request.skipped().getOrDefault(partition, 0L)));
        new Reading(
                        console,
                        plan,
                        printer,
                        request.limit(),
                        () -> connection.waitFor("the dead letters", console),
                        null)
                .run(client);
    }

    boolean isOwn(ConsumerRecord<byte[], byte[]> record) {
        return request.queue().equals(text(header(record, "group")));
    }

    RecordPrinter printer() throws IOException {
        RecordPrinter json = request.json() ? JsonPrinter.array(console.out()) : null;
        return new RecordPrinter() {
            @Override
            public boolean wants(ConsumerRecord<byte[], byte[]> record) {
                return isOwn(record);
            }

            @Override
            public void print(ReadRecord from) throws IOException {
                listed++;
                if (json != null) {
                    json.print(from);
                } else {
                    addRow(from.record());
                }
            }

            @Override
            public void end() throws IOException {
                if (json != null) {
                    json.end();
                } else if (listed > 0) {
                    console.print(table.render());
                }
            }
        };
    }

    private void addRow(ConsumerRecord<byte[], byte[]> record) {
        table.row(
                Times.rfc3339(record.timestampMs()),
                cell(header(record, "topic"), 249) + ":" + cell(header(record, "partition"), CELL_CHARACTERS),
                cell(header(record, "offset"), CELL_CHARACTERS),
                cell(header(record, "attempts"), CELL_CHARACTERS),
                cell(header(record, "message"), REASON_CHARACTERS),
                cell(record.key(), CELL_CHARACTERS),
                cell(record.value(), CELL_CHARACTERS));
    }

    /** Returns the last header with this name, because a record that was dead-lettered before still carries its earlier headers. */
    private static byte @Nullable [] header(ConsumerRecord<byte[], byte[]> record, String name) {
        byte[] found = null;
        for (Header header : record.headers()) {
            if (header.key().equals(HEADER_PREFIX + name)) {
                found = header.value();
            }
        }
        return found;
    }

    private static String text(byte @Nullable [] bytes) {
        return bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
    }

    private static String cell(byte @Nullable [] bytes, int maxCharacters) {
        String text = text(bytes);
        boolean isCut = text.codePointCount(0, text.length()) > maxCharacters;
        String shown = isCut ? text.substring(0, text.offsetByCodePoints(0, maxCharacters)) + "..." : text;
        return Table.orDash(Table.printable(shown));
    }
}
