// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the encodings and line endings that editors, spreadsheets, other systems and terminals produce. */
class TextCheckTest {
    private final List<String> notices = new ArrayList<>();

    @Test
    void shouldRefuseTextWhoseMarkSaysThatALineFeedIsSeveralBytes() {
        String lines = "one\r\ntwo\r\n";
        checkRefused("%v\\n", ("\ufeff" + lines).getBytes(UTF_16LE), "the input is UTF-16,");
        checkRefused("%v\\n", ("\ufeff" + lines).getBytes(UTF_16BE), "the input is UTF-16,");
        checkRefused("%v\\n", ("\ufeff" + lines).getBytes(Charset.forName("UTF-32LE")), "the input is UTF-32,");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            %v\\n      | a\\rb\\rc       | the lines end in \\r and not in \\n
            %k,%v\\n   | a,1\\rb,2\\r    | the lines end in \\r and not in \\n
            %v\\r\\n   | a\\nb\\n        | the lines end in \\n and not in \\r\\n
            """)
    void shouldRefuseToMakeOneRecordOfAllLines(String format, String input, String problem) {
        checkRefused(format, unescape(input).getBytes(UTF_8), problem);
    }

    @Test
    void shouldAcceptInputWithoutLineFeedsIfTheFormatHasNone() throws IOException {
        assertThat(read("%v", "a\rb".getBytes(UTF_8))).containsExactly("a\rb");
        assertThat(read("%v\\r", "a\rb\r".getBytes(UTF_8))).containsExactly("a", "b");
        assertThat(read("%V,%v", "2,\u00ff\u00fe".getBytes(ISO_8859_1))).containsExactly("\u00ff\u00fe");
        assertThat(notices).isEmpty();
    }

    @Test
    void shouldTakeWhatOnlyLooksLikeOtherLineEndsOrAnotherEncoding() throws IOException {
        assertThat(read("%v\\n\\n", "a\nb\n".getBytes(UTF_8))).containsExactly("a\nb\n");
        assertThat(read("%v\\0", "a\0b\0c\0".getBytes(UTF_8))).containsExactly("a", "b", "c");
        assertThat(read("%v\\n", "a\u00ff\0b\n".getBytes(ISO_8859_1))).containsExactly("a\u00ff\0b");
        assertThat(notices).isEmpty();
    }

    @Test
    void shouldSendLinesWithoutAMarkAsTheyAre() throws IOException {
        assertThat(read("%v\\n", "\1\0\2\0\n\0\3\0".getBytes(UTF_8))).containsExactly("\1\0\2\0", "\0\3\0");
        assertThat(read("%v\\n", "Łódź\n".getBytes("windows-1250"))).containsExactly("\u00a3\u00f3d\u009f");
        assertThat(notices).isEmpty();
    }

    @Test
    void shouldStripALeadingByteOrderMarkWithANotice() throws IOException {
        assertThat(read("%v\\n", "\ufeffone\n\ufefftwo\n".getBytes(UTF_8)))
                .containsExactly("one", new String("\ufefftwo".getBytes(UTF_8), ISO_8859_1));
        assertThat(notices).containsExactly("the byte-order mark at the beginning is not part of the first record");
    }

    @Test
    void shouldSayThatACarriageReturnBelongsToTheRecord() throws IOException {
        assertThat(read("%v\\n", "a\r\nb\r\n".getBytes(UTF_8))).containsExactly("a\r", "b\r");
        assertThat(notices).singleElement().asString().contains("-f '%v\\r\\n'");

        notices.clear();
        assertThat(read("%v\\r\\n", "a\r\nb\r\n".getBytes(UTF_8))).containsExactly("a", "b");
        assertThat(notices).isEmpty();
    }

    @Test
    void shouldRefuseALineThatATerminalHasCut() throws IOException {
        String whole = "x".repeat(4_094) + "\n";
        assertThat(typed(whole + whole)).hasSize(2);
        assertThatThrownBy(() -> typed(whole + "x" + whole))
                .isInstanceOf(RecordSource.InvalidInputException.class)
                .hasMessageContaining("4,095 bytes");
    }

    private List<String> typed(String text) throws IOException {
        return read(InputFormat.LINES.read(
                new TerminalLines(new ByteArrayInputStream(text.getBytes(UTF_8))), notices::add));
    }

    private void checkRefused(String format, byte[] input, String problem) {
        assertThatThrownBy(() -> read(format, input))
                .as(format)
                .isInstanceOf(RecordSource.InvalidInputException.class)
                .hasMessageContaining(problem);
    }

    private List<String> read(String format, byte[] input) throws IOException {
        return read(InputFormat.parse(format).read(new ByteArrayInputStream(input), notices::add));
    }

    private static List<String> read(RecordSource source) throws IOException {
        List<String> values = new ArrayList<>();
        for (RecordSource.InputRecord next = source.next(); next != null; next = source.next()) {
            values.add(new String(Objects.requireNonNull(next.value()), ISO_8859_1));
        }
        return values;
    }

    private static String unescape(String text) {
        return text.replace("\\r", "\r").replace("\\n", "\n");
    }
}
