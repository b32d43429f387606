// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ConsumerRecord;
import io.varve.client.Header;
import io.varve.client.ProducerRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a record survives the round trip from consume to produce in each lossless format. */
class RecordCopyTest {
    private static final String WITH_LENGTHS = "%p %d %K %V %H %k%v%h{%K %V %k%v}\\n";
    private static final int RECORDS = 300;

    /** Strings that a parser could mistake for delimiters, lengths, escapes or encoding marks. */
    private static final String[] TRAPS = {
        "\n", "\r\n", " ", "-1 ", "\0", "\ufeff", "\"", "\\", "{", "\u20ac", "\ud83d\ude00"
    };

    private interface Printing {
        RecordPrinter to(ByteArrayOutputStream out) throws IOException;
    }

    private interface Reading {
        RecordSource of(InputStream in) throws IOException;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldCopyAnyRecordByAFormatWithLengths(long seed) throws IOException {
        checkCopy(
                seed,
                out -> RecordPrinter.formatted(RecordFormat.parse(WITH_LENGTHS), out),
                in -> InputFormat.parse(WITH_LENGTHS).read(in, notice -> {
                    throw new AssertionError(notice);
                }));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldCopyAnyRecordByJsonLines(long seed) throws IOException {
        checkCopy(seed, JsonPrinter::lines, in -> new JsonInput(in, "", 0, notice -> {}));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldCopyAnyRecordByAJsonArray(long seed) throws IOException {
        checkCopy(seed, JsonPrinter::array, in -> new JsonInput(in, "", 0, notice -> {}));
    }

    @Test
    void shouldWarnAboutAmbiguousLineOutput() throws IOException {
        RecordPrinter printer = OutputCheck.of(RecordPrinter.raw(new ByteArrayOutputStream()), "%v\\n");
        for (byte[] value : new byte[][] {null, {}, {'a', '\n', 'b'}, {'\n'}}) {
            ConsumerRecord<byte[], byte[]> each = new ConsumerRecord<>("t", 0, 0, 0, 1, null, value, List.of());
            printer.print(new ReadRecord(each, new ReadRecord.Log(0, RECORDS, RECORDS), 0));
        }

        assertThat(printer.notice())
                .contains("1 null was printed as empty text, 2 fields contain a delimiter;"
                        + " use -o jsonl for unambiguous output");
    }

    private static void checkCopy(long seed, Printing printing, Reading reading) throws IOException {
        Random random = new Random(seed);
        List<ConsumerRecord<byte[], byte[]>> originals =
                IntStream.range(0, RECORDS).mapToObj(i -> record(random, i)).toList();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        RecordPrinter printer = printing.to(out);
        for (ConsumerRecord<byte[], byte[]> each : originals) {
            printer.print(new ReadRecord(each, new ReadRecord.Log(0, RECORDS, RECORDS), each.offset()));
        }
        printer.end();

        RecordTemplate template = new RecordTemplate("copy", null, null, List.of(), null);
        RecordSource source = reading.of(new ByteArrayInputStream(out.toByteArray()));
        List<String> copies = new ArrayList<>();
        for (RecordSource.InputRecord next = source.next(); next != null; next = source.next()) {
            ProducerRecord<byte[], byte[]> copy = template.of(next);
            copies.add(shown(copy.partition(), copy.timestampMs(), copy.key(), copy.value(), copy.headers()));
        }

        assertThat(copies)
                .as("seed %d", seed)
                .isEqualTo(originals.stream()
                        .map(each ->
                                shown(each.partition(), each.timestampMs(), each.key(), each.value(), each.headers()))
                        .toList());
    }

    private static ConsumerRecord<byte[], byte[]> record(Random random, int offset) {
        List<Header> headers = IntStream.range(0, random.nextInt(4))
                .mapToObj(i -> RecordSource.header(text(random), content(random)))
                .toList();
        long timestampMs = random.nextLong(4_000_000_000_000L);
        return new ConsumerRecord<>(
                "original", random.nextInt(7), offset, timestampMs, 1, content(random), content(random), headers);
    }

    private static byte @Nullable [] content(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> null;
            case 1 -> new byte[0];
            case 2 -> text(random).getBytes(StandardCharsets.UTF_8);
            default -> {
                byte[] bytes = new byte[random.nextInt(40)];
                random.nextBytes(bytes);
                yield bytes;
            }
        };
    }

    private static String text(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(5); i > 0; i--) {
            text.append(TRAPS[random.nextInt(TRAPS.length)]).append(random.nextInt(100));
        }
        return text.toString();
    }

    private static String shown(
            @Nullable Integer partition,
            @Nullable Long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers) {
        return partition + " " + timestampMs + " " + hex(key) + " " + hex(value) + " "
                + headers.stream()
                        .map(each -> hex(each.key().getBytes(StandardCharsets.UTF_8)) + "=" + hex(each.value()))
                        .toList();
    }

    private static String hex(byte @Nullable [] content) {
        return content == null ? "null" : "'" + HexFormat.of().formatHex(content) + "'";
    }
}
