// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static io.varve.cli.records.ProduceInput.read;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ObjectInputTest {
    private static final String FIRST = "{\"id\":12345678901234567890,\"n\":[1.10,1e3]}";
    private static final String SECOND = "{\"to\":{\"id\":0},\"id\":\"é😀\"}";

    @ParameterizedTest
    @ValueSource(
            strings = {
                FIRST + "\n" + SECOND + "\n",
                "\ufeff" + FIRST + "\r\n\r\n\ufeff" + SECOND,
                "[\n  " + FIRST + ",\n  " + SECOND + "\n]\n",
                FIRST + "\r{\n \"to\": {\"id\": 0},\n \"id\": \"\\u00e9\\ud83d\\ude00\"\n}"
            })
    void shouldReadTheSameRecordsHoweverTheObjectsWereSaved(String text) throws IOException {
        for (String encoding : new String[] {"UTF-8", "UTF-16LE"}) {
            assertThat(read(new ByteArrayInputStream(text.getBytes(encoding)), "--key-field id --encoding " + encoding))
                    .containsExactly("12345678901234567890 " + FIRST, "é😀 " + SECOND);
        }
    }

    @Test
    void shouldTakeANestedKeyFromAPointer() throws IOException {
        assertThat(read(SECOND, "--key-field /to/id")).containsExactly("0 " + SECOND);
        assertThat(read(SECOND, "--key-field to")).containsExactly("{\"id\":0} " + SECOND);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            id     | {"id":"a","to":{"id":"b"},"all":[{"id":"c"}]}        | a
            id     | {"id":["a",1]}                                       | ["a",1]
            id     | {"id":{"id":"a"}}                                    | {"id":"a"}
            id     | {"id":true,"n":1}                                    | true
            id     | {"id":1.50e3}                                        | 1.50e3
            a/b~c  | {"a/b~c":"a","a":{"b~c":"b"}}                        | a
            /to/id | {"to":{"id":"a"},"id":"b","x":{"to":{"id":"c"}}}     | a
            /to/1  | {"to":["a","b"]}                                     | b
            /to/1  | {"to":{"1":"a"}}                                     | a
            """)
    void shouldTakeTheKeyOnlyFromTheNamedPlace(String field, String value, String key) throws IOException {
        assertThat(read(value, "--key-field " + field)).containsExactly(key + " " + value);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"ID":1,"n":2}   | line 2 has no key, because 'id' is not among its fields: ID, n (
            {"id":null}      | line 2 has no key, because 'id' is empty (
            {"id":"\\ud800"} | line 2 has no key, because 'id' contains an incomplete character (
            {"id":1,"id":2}  | line 2: the JSON is not valid: Duplicate field 'id' (
            {"id":NaN}       | line 2: the JSON is not valid: Non-standard token 'NaN' (
            {"id":"x         | line 2: the JSON is not valid: the input ends before a closing quote or bracket (
            {"id":1          | line 2: the JSON is not valid: the input ends before a closing quote or bracket (
            {"id":1,}        | line 2: the JSON is not valid: Unexpected character ('}'
            // a comment     | line 2: the JSON is not valid: Unexpected character ('/' (code 47)): maybe a (non-standard) comment? (
            [1,2]            | line 2 has a value that is not a JSON object (
            id,name          | line 2: the JSON is not valid: Unrecognized token 'id'
            """)
    void shouldNameTheLineAndTheCause(String line, String cause) throws IOException {
        assertThat(read(FIRST + "\n" + line, "--key-field id"))
                .hasSize(2)
                .last()
                .asString()
                .startsWith(cause);
    }

    @Test
    void shouldNameTheCommandThatReadsWhatJsonlRefuses() throws IOException {
        String refusal = read(FIRST, "-f jsonl -z lz4 --from-file a.jsonl").get(0);

        assertThat(refusal).endsWith("run: varve produce orders -f objects --compression lz4 --from-file a.jsonl)");
        assertThat(read(FIRST, refusal.replaceAll(".*run: varve produce orders |\\)$", "")))
                .containsExactly(FIRST);
    }
}
