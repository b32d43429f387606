// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CsvPrinterTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final CsvPrinter.Options options = new CsvPrinter.Options();

    @Test
    void shouldHaveAColumnForTheFieldsOfLaterRecordsAndNoRowForATombstone() throws IOException {
        String notice = print(true, "{\"id\":1,\"name\":\"Zoë, \\\"Z\\\"\"}", null, "{\"tags\":[\"a\"],\"id\":2.50}");

        assertThat(out.toString(UTF_8))
                .isEqualTo(
                        "\ufeff\"id\",\"name\",\"tags\"\r\n1,\"Zoë, \"\"Z\"\"\",\"\"\r\n2.50,\"\",\"[\"\"a\"\"]\"\r\n");
        assertThat(notice).contains("1 record has no value", "id=number,tags=json");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            =1+1          | '=1+1
            @SUM(A1)      | '@SUM(A1)
            +49 30 1234   | '+49 30 1234
            -2+3          | '-2+3
            ` =1`         | `' =1`
            '=1           | ''=1
            007           | =""007""
            4006381333931 | =""4006381333931""
            12E3          | =""12E3""
            1/2           | =""1/2""
            -5            | -5
            'tis          | 'tis
            """)
    void shouldKeepASpreadsheetFromRunningOrChangingText(String text, String cell) throws IOException {
        print(true, JSON.writeValueAsString(Map.of(text, text)));

        assertThat(out.toString(UTF_8)).isEqualTo("\ufeff\"%1$s\"\r\n\"%1$s\"\r\n".formatted(cell));
    }

    @ParameterizedTest
    @CsvSource({"',',point", ";,comma", "tab,point"})
    void shouldBeReadBackByProduce(String separator, String mark) throws IOException {
        options.separator = separator;
        options.decimalMark = CsvOptions.DecimalMark.valueOf(mark.toUpperCase(Locale.ROOT));
        long seed = ThreadLocalRandom.current().nextLong();
        Random random = new Random(seed);
        List<String> pieces =
                List.of("=", "'", "\"", "0", "7", "E", "-", "@", ",", ";", "\t", "\n", " ", "é", "x", "|");
        String[] values = new String[200];
        for (int i = 0; i < values.length; i++) {
            String text = random.ints(random.nextInt(6), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            values[i] = "{\"text\":%s,\"id\":%d,\"price\":%d.250,\"ok\":%s,\"more\":{\"a\":[1.0]}}"
                    .formatted(JSON.writeValueAsString(text), random.nextLong(), i, random.nextBoolean());
        }

        String command = print(true, values);

        assertThat(ProduceInput.read(
                        out.toString(UTF_8),
                        command.substring(command.indexOf("-f csv")).replace("'", "")))
                .as("seed %d", seed)
                .containsExactly(values);
    }

    @Test
    void shouldRefuseToDropAFieldThatTheHeaderLacksUnlessTheColumnsAreNamed() throws IOException {
        assertThatThrownBy(() -> print(false, "{\"a\":\"1\"}", "{\"b\":\"2\"}"))
                .hasMessageContaining("has the field 'b'");

        out.reset();
        options.columns = List.of("b");
        print(false, "{\"a\":\"1\",\"b\":\"2\"}");
        assertThat(out.toString(UTF_8)).isEqualTo("\ufeff\"b\"\r\n\"2\"\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "text", "[1]", "{\"a\":1}{", "{\"a\":1,\"a\":2}", "\0\0\0\0\1"})
    void shouldRefuseAValueThatIsNoObject(String value) {
        assertThatThrownBy(() -> print(true, value)).hasMessageContaining("is not a JSON object");
    }

    /** Returns the notice. */
    private String print(boolean looksAhead, String... values) throws IOException {
        CsvPrinter printer = new CsvPrinter(out, options, looksAhead);
        for (String value : values) {
            printer.print(RecordFormatTest.read(null, value == null ? null : value.getBytes(UTF_8)));
        }
        printer.end();
        return printer.notice().orElse("");
    }
}
