// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Console;
import io.varve.cli.Consoles;
import io.varve.client.ConsumerRecord;
import io.varve.client.Header;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeadLetterListingTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @Test
    void shouldListOnlyItsOwnQueueByTheNewestHeader() throws IOException {
        assertThat(printer().wants(letter("", "", "group=other", "group=mailers")))
                .isTrue();
        assertThat(printer().wants(letter("", "", "group=mailers", "group=other")))
                .isFalse();
        assertThat(printer().wants(letter("", ""))).isFalse();
    }

    @Test
    void shouldShowWhatProducersAndWorkersWroteAsShortPlainText() throws IOException {
        RecordPrinter printer = printer();
        ConsumerRecord<byte[], byte[]> letter = letter(
                "k\u202e",
                "v".repeat(41),
                "topic=mails",
                "partition=2",
                "offset=7",
                "attempts=5",
                "message=a\n\u001b[2J");

        printer.print(new ReadRecord(letter, new ReadRecord.Log(0, 1, 1), 0));
        printer.end();

        assertThat(out.toString(StandardCharsets.UTF_8).replaceAll(" +", " "))
                .isEqualTo("DIED PARTITION OFFSET DELIVERIES REASON KEY VALUE\n"
                        + "1970-01-01T00:00:01.000Z mails:2 7 5 a\\n\\u001b[2J k\\u202e " + "v".repeat(40) + "...\n");
    }

    private RecordPrinter printer() throws IOException {
        Console console = Consoles.writingTo(out, System.err);
        var request =
                new DeadLetterListing.Request("mailers", "dlq.mailers", new Position.Beginning(), Map.of(), 100, false);
        return new DeadLetterListing(console, request).printer();
    }

    private static ConsumerRecord<byte[], byte[]> letter(String key, String value, String... headers) {
        return new ConsumerRecord<>(
                "dlq.mailers",
                0,
                0,
                1_000,
                0,
                key.getBytes(StandardCharsets.UTF_8),
                value.getBytes(StandardCharsets.UTF_8),
                Stream.of(headers)
                        .map(header -> header.split("=", 2))
                        .map(parts -> Header.of("varve.dlq." + parts[0], parts[1]))
                        .toList());
    }
}
