// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.records.RecordSource.InputRecord;
import io.varve.cli.records.RecordSource.InvalidInputException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CheckedFileTest {
    /** Each record is this many times as large as its line. */
    private static final int GROWTH = 30_000;

    private final List<String> results = new ArrayList<>();
    private int passes;

    /** The limits hold all records, only the first, and not even the file. */
    @ParameterizedTest
    @CsvSource({"1000000, 1", "40000, 2", "1, 2"})
    void shouldGiveTheSameRecordsAndNoticesWhetherOrNotTheyFitTheSpool(
            int maxBytes, int expectedPasses, @TempDir Path directory) throws IOException {
        read(directory, "a\nnotice\nkeyed\n\nb\n", maxBytes);

        assertThat(results)
                .containsExactly("1 null a", "a notice", "2 null notice", "3 k keyed", "4 null ", "5 null b");
        assertThat(passes).isEqualTo(expectedPasses);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000_000, 40_000, 1})
    void shouldGiveNothingOfAFileWithAnInvalidLastLine(int maxBytes, @TempDir Path directory) {
        assertThatThrownBy(() -> read(directory, "a\nnotice\nbad\n", maxBytes)).hasMessage("line 3 is bad");
        assertThat(results).isEmpty();
    }

    private void read(Path directory, String text, int maxBytes) throws IOException {
        Path file = Files.writeString(directory.resolve("input"), text);
        try (var input = new RecordInput(Files.newInputStream(file), file.toString(), Files.size(file));
                var source = new CheckedFile(input, this::parse, results::add, maxBytes)) {
            for (var next = source.next(); next != null; next = source.next()) {
                byte[] key = next.key();
                String value = new String(Objects.requireNonNull(next.value()), UTF_8);
                String line = value.substring(0, value.length() / GROWTH);
                assertThat(value).isEqualTo(line.repeat(GROWTH));
                results.add(next.line() + " " + (key == null ? null : new String(key, UTF_8)) + " " + line);
            }
        }
    }

    private RecordSource parse(InputStream stream, Consumer<String> notices) {
        passes++;
        var lines = new LineNumberReader(new InputStreamReader(stream, UTF_8));
        return () -> {
            String line = lines.readLine();
            if (line == null) {
                return null;
            }
            if (line.equals("bad")) {
                throw new InvalidInputException("line " + lines.getLineNumber() + " is bad");
            }
            if (line.equals("notice")) {
                notices.accept("a notice");
            }
            byte[] key = line.equals("keyed") ? new byte[] {'k'} : null;
            return InputRecord.ofLine(
                    lines.getLineNumber(), key, line.repeat(GROWTH).getBytes(UTF_8));
        };
    }
}
