// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonInputTest {
    @Test
    void shouldReadOffsetsThatAreNumbersAndThoseThatAreStrings() throws IOException {
        RecordSource source =
                input("{\"topic\":\"a\",\"offset\":\"7\",\"value\":\"old\"}\n{\"offset\":8,\"value\":\"new\"}\n");

        assertThat(value(source)).isEqualTo("old");
        assertThat(value(source)).isEqualTo("new");
        assertThat(source.next()).isNull();
    }

    @Test
    void shouldReadWhatWindowsSavesAsUtf16() throws IOException {
        byte[] utf16 = "\ufeff{\"value\":\"caf\u00e9\"}\r\n".getBytes(java.nio.charset.StandardCharsets.UTF_16LE);

        assertThat(value(new JsonInput(new ByteArrayInputStream(utf16), "", 0, notice -> {})))
                .isEqualTo("caf\u00e9");
    }

    @Test
    void shouldReadTheDumpsOfEarlierReleases() throws IOException {
        RecordSource source = input("""
                {"log":"dJjtmlr9Q3Sxh0Whlox-dA-12","offset":5,"leaderEpoch":1,"timestampMs":1000,"keyBase64":"/g==","value":null}
                {"log":"copy-2","offset":6,"leaderEpoch":1,"timestampMs":-1,"key":null,"value":"v"}
                """);
        RecordSource.InputRecord first = Objects.requireNonNull(source.next());
        assertThat(first.partition()).isEqualTo(12);
        assertThat(first.timestampMillis()).isEqualTo(1000);
        assertThat(first.key()).containsExactly(0xfe);
        assertThat(first.value()).isNull();

        RecordSource.InputRecord second = Objects.requireNonNull(source.next());
        assertThat(second.partition()).isNull();
        assertThat(second.timestampMillis()).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-28 12:00:00Z",
                "2026-12-28T12:00:00+0000",
                "2026-12-28 13:00:00+01",
                "2026-12-28t12:00:00,000 UTC"
            })
    void shouldReadTheUsualSpellingsOfATimestamp(String time) throws IOException {
        RecordSource source = input("{\"value\":\"v\",\"timestamp\":\"" + time + "\"}");

        assertThat(Objects.requireNonNull(source.next()).timestampMillis())
                .isEqualTo(Instant.parse("2026-12-28T12:00:00Z").toEpochMilli());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"vaule":"v"}                        | unknown field "vaule"; the valid fields are deliveryCount, headers,
            {"key":"k"}                          | it has no value; for a tombstone, write "value":null
            {"value":{"id":1}}                   | "value" must be a string
            {"value":5}                          | "value" must be a string
            {"value":"a","value":"b"}            | it has the field "value" twice
            {"value":"a","valueBase64":"YQ=="}   | it has both "value" and "valueBase64"
            {"valueBase64":"%"}                  | it is not valid JSON
            {"value":"\\ud800"}                  | contains an incomplete character
            {"value":"a","partition":"1"}        | "partition" must be an integer, not "1"
            {"value":"a","timestamp":5}          | "timestamp" must be a time such as "2026-01-31T12:00:00.000Z", not 5
            {"value":"a","timestampMs":1.5}      | "timestampMs" must be a number of milliseconds, not 1.5
            {"value":"a","headers":{"a":"b"}}    | "headers" is not an array
            {"value":"a","headers":[{}]}         | a header has no "key"
            {"value":"a"                         | the input ends in the middle of the record
            [1]                                  | it is not an object
            hello                                | it is not valid JSON
            """)
    void shouldRefuseWhatItWouldMisread(String line, String problem) {
        assertThatThrownBy(() -> input(line).next())
                .isInstanceOf(RecordSource.InvalidInputException.class)
                .hasMessageStartingWith("record 1: ")
                .hasMessageContaining(problem);
    }

    private static RecordSource input(String text) throws IOException {
        return new JsonInput(new ByteArrayInputStream(text.getBytes(UTF_8)), "", 0, notice -> {});
    }

    private static String value(RecordSource source) throws IOException {
        return new String(
                Objects.requireNonNull(Objects.requireNonNull(source.next()).value()), UTF_8);
    }
}
