// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static io.varve.cli.records.ProduceInput.read;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Consoles;
import io.varve.json.JsonWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the tables, a slash stands for a line feed. */
class CsvInputTest {
    private static final String KEYED = "-f csv --key-field name ";
    private static final String CLEAN = "name,zip\n\"Lee, Ann\",01234\nZoë,\n";
    private static final List<String> RECORDS =
            List.of("Lee, Ann {\"name\":\"Lee, Ann\",\"zip\":\"01234\"}", "Zoë {\"name\":\"Zoë\",\"zip\":\"\"}");

    @ParameterizedTest
    @ValueSource(
            strings = {
                CLEAN,
                "\ufeffname,zip\r\n\"Lee, Ann\",01234\r\nZoë,\r\n\u001a",
                "name,zip\r\"Lee, Ann\",01234\rZoë,",
                "name;zip\nLee, Ann;01234\nZoë;\n;\n;\n",
                "name\tzip\nLee, Ann\t01234\nZoë\t\n",
                "name|zip\nLee, Ann|01234\nZoë|\n",
                "sep=:\r\nname:zip\r\nLee, Ann:01234\r\nZoë:\r\n",
                "\n,\nname , zip\n \"Lee, Ann\" , 01234\n\n  \nZoë, \n\n",
                "\"name\",\"zip\"\n\"Lee, Ann\",\"01234\"\n\"Zoë\",\"\"",
                ",name,zip,\n,\"Lee, Ann\",01234,\n,Zoë,,\n"
            })
    void shouldReadTheSameRecordsHoweverTheTableWasSaved(String text) throws IOException {
        assertThat(read(text, KEYED)).isEqualTo(RECORDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "UTF-16BE", "x-UTF-16LE-BOM", "X-UTF-32LE-BOM"})
    void shouldReadOtherFormsOfUnicodeOnlyWhenTheyAreNamed(String encoding) throws IOException {
        assertThat(read(new ByteArrayInputStream(CLEAN.getBytes(encoding)), KEYED))
                .singleElement()
                .asString()
                .startsWith("the input is not UTF-8 text (line 1 has ");
        assertThat(read(new ByteArrayInputStream(CLEAN.getBytes(encoding)), KEYED + "--encoding " + encoding))
                .isEqualTo(RECORDS);
    }

    @Test
    void shouldReadALegacyEncodingOnlyWhenItIsNamed() throws IOException {
        byte[] excel = CLEAN.replace("\n", "\r\n").getBytes("windows-1252");

        assertThat(read(new ByteArrayInputStream(excel), KEYED))
                .last()
                .asString()
                .startsWith(
                        "the input is not UTF-8 text (line 3 has an invalid byte) (name the encoding with --encoding");
        assertThat(read(new ByteArrayInputStream(excel), KEYED + "--encoding windows-1252"))
                .isEqualTo(RECORDS);
        assertThat(read("\ufeff" + CLEAN, KEYED + "--encoding windows-1252")).isEqualTo(RECORDS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            Report//a;b/1;2  ! line 1 has no separator but line 3 has   ! --header-line 3                 ! {"a":"1","b":"2"}
            Report,/,/a,b/1,2! line 3 has a value in column 2           ! --header-line 3                 ! {"a":"1","b":"2"}
            `# May/# Bo/a,b/1,2`! line 1 has no separator but line 3 has ! --header-line 3          ! {"a":"1","b":"2"}
            May, June/a;b/1;2! line 2 has 1 cell instead of 2           ! --header-line 2                 ! {"a":"1","b":"2"}
            a/x;y            ! line 1 has no separator but line 2 has   ! --separator tab                 ! {"a":"x;y"}
            a;b,c/1;2        ! more than one possible separator: , and ;! --separator ;                   ! {"a":"1","b,c":"2"}
            Ann,1            ! line 1 may not be a header               ! --columns a,b                   ! {"a":"Ann","b":"1"}
            a,2026/x,1       ! line 1 may not be a header               ! --header-line 1                 ! {"a":"x","2026":"1"}
            a,a/1,2          ! two columns are named 'a'                ! --columns a,b --header-line 1   ! {"a":"1","b":"2"}
            ,b/0,2           ! column 1, which has no name              ! --columns a,b --header-line 1   ! {"a":"0","b":"2"}
            """)
    void shouldRefuseAnAmbiguousTableAndNameTheOptionThatReadsIt(String text, String cause, String option, String value)
            throws IOException {
        String lines = text.replace('/', '\n');

        assertThat(read(lines, "-f csv")).singleElement().asString().contains(cause, option.split(" ")[0]);
        assertThat(read(lines, "-f csv " + option)).containsExactly(value);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            a,b/"x/y",2//Lee, Ann,3 !                     ! line 5 has 3 cells instead of 2
            sep=,/a,b/1,2/3         !                     ! line 4 has 1 cell instead of 2
            a,b/1,"x/2,y            !                     ! line 2: the quote that opens cell 2 is not closed
            a,b/1,"x/2,"y"          !                     ! line 2: the quote that opens cell 2 is not closed
            {"a":1,"b":2}           !                     ! line 1 is JSON, not CSV (use -f objects)
            a,b/1,2                 ! --header-line 9     ! there is no header on line 9
            a,b/1,2                 ! --key-field c       ! line 2 has no key, because 'c' is not among its fields: a, b
            a,b/1,2/,3              ! --key-field a       ! line 3 has no key, because 'a' is empty
            a,b/1,2                 ! --types c=number    ! 'c' is not among the columns: a, b
            a,b/007,2               ! --types a=number    ! line 2: '007' in column 'a' is not a number
            a,b/yes,2               ! --types a=boolean   ! line 2: 'yes' in column 'a' is not true or false
            a;b/1,5;2               ! --types a=number    ! line 2: '1,5' in column 'a' is not a number (if it means 1.5, use --decimal-mark comma
            a;b/1.234;2             ! --types a=number    ! line 2: '1.234' in column 'a' may have a thousands separator
            a\tb/1.250\t2          ! --types a=number    ! line 2: '1.250' in column 'a' may have a thousands separator (add --decimal-mark comma if it means 1250,
            a|b/1.250|2             ! --types a=number    ! line 2: '1.250' in column 'a' may have a thousands separator
            a/1.250                 ! --types a=number    ! line 2: '1.250' in column 'a' may have a thousands separator
            a;b/1,250;2             ! --types a=number    ! line 2: '1,250' in column 'a' is not a number (if it means 1250, use --decimal-mark point; if it means 1.250, use
            a;b/1.23;2              ! --types a=number --decimal-mark comma ! line 2: '1.23' in column 'a' is not a number (if it means 1.23, use --decimal-mark point
            a;b/12.34,5;2           ! --types a=number --decimal-mark comma ! line 2: '12.34,5' in column 'a' is not a number (write it as in -1234,5
            a,b/4.00638E+12,2       ! --key-field a       ! line 2 has the key 4.00638E+12, which a spreadsheet has probably rounded
            a;b/4,00638E+12;2       ! --key-field a       ! line 2 has the key 4,00638E+12
            ab,AB/1,2               ! --types Ab=number   ! 'Ab' is not among the columns: ab, AB
            a,b/{,2                 ! --types a=json      ! line 2: '{' in column 'a' is not JSON
            Report,/,/a,b/1,2       ! --types a=number    ! 'a' is not among the columns: Report (
            """)
    void shouldNameTheLineAndTheCause(String text, String options, String cause) throws IOException {
        for (String lineEnd : List.of("\n", "\r\n", "\r")) {
            assertThat(read(text.replace("/", lineEnd), "-f csv " + Objects.toString(options, "")))
                    .last()
                    .asString()
                    .startsWith(cause);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            a,b/" x""/y ",5" \\n😀          !                                        ! {"a":" x\\"\\ny ","b":"5\\" \\\\n😀"}
            a/1/                            !                                        ! {"a":"1"}
            a,b/12345678901234567890.10,TRUE! --types a=number,b=boolean             ! {"a":12345678901234567890.10,"b":true}
            a,b/,x                          ! --types a=number                       ! {"a":null,"b":"x"}
            a;b/-1,50;1,5                   ! --types a=number --decimal-mark comma  ! {"a":-1.50,"b":"1,5"}
            a;b/1.234;x                     ! --types a=number --decimal-mark point  ! {"a":1.234,"b":"x"}
            a,b/"1,299.00",1 000            ! --types a=number,b=number --decimal-mark point ! {"a":1299.00,"b":1000}
            a;b/-1.299,00;1.234.567         ! --types a=number,b=number --decimal-mark comma ! {"a":-1299.00,"b":1234567}
            ID,AMOUNT/k,5                   ! --key-field id --types amount=number   ! k {"ID":"k","AMOUNT":5}
            "x/y";b/1;2                     !                                        ! {"x\\ny":"1","b":"2"}
            "/y",b/1,2                      !                                        ! {"y":"1","b":"2"}
            5" disk,b/1,2                   !                                        ! {"5\\" disk":"1","b":"2"}
            a,b/,x                          ! --key-field a -k other                 ! {"a":"","b":"x"}
            a~,b/k,x                        ! --key-field a~                         ! k {"a~":"k","b":"x"}
            a,b/k,x                         ! --key-field a --key-schema s           ! "k" {"a":"k","b":"x"}
            """)
    void shouldKeepEveryCharacterAndDigit(String text, String options, String record) throws IOException {
        assertThat(read(text.replace('/', '\n'), "-f csv " + Objects.toString(options, "")))
                .containsExactly(record);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "NaN",
                "n/a",
                "#DIV/0!",
                "\uff11\uff12",
                "\u221220",
                "(20)",
                "20-",
                "12,34.5",
                "1\u00a023",
                "3 kg"
            })
    void shouldRefuseOtherSpellingsOfANumberOrKeepThemAsStrings(String cell) throws IOException {
        String text = "a;b\n" + cell + ";x\n";

        assertThat(read(text, "-f csv --types a=number"))
                .singleElement()
                .asString()
                .startsWith("line 2: '" + cell + "' in column 'a' is not a number (write it as in -1234.5");
        assertThat(read(text, "-f csv")).containsExactly("{\"a\":\"" + cell + "\",\"b\":\"x\"}");
    }

    @Test
    void shouldFollowTheTypesOfASchema() throws IOException {
        Map<String, Set<String>> types = Map.of(
                "zip",
                Set.of("string"),
                "n",
                Set.of("number"),
                "day",
                Set.of("number"),
                "note",
                Set.of("null", "string"));
        CsvInput source = new CsvInput(
                new TextInput(
                        new ByteArrayInputStream("zip,n,day,note\n12,12,2026-01-31,\n,,,x".getBytes(UTF_8)), UTF_8),
                new CsvOptions(),
                name -> types.getOrDefault(name, Set.of()),
                notice -> {});

        assertThat(Objects.requireNonNull(source.next(new JsonWriter())).value())
                .asString(UTF_8)
                .isEqualTo("{\"zip\":\"12\",\"n\":12,\"day\":\"2026-01-31\",\"note\":null}");
        assertThat(Objects.requireNonNull(source.next(new JsonWriter())).value())
                .asString(UTF_8)
                .isEqualTo("{\"zip\":\"\",\"note\":\"x\"}");
    }

    @Test
    void shouldSkipTheHeadersOfConcatenatedFilesWithANotice() throws IOException {
        assertThat(read("\ufeffa,b\n1,2\n\ufeffa,b\n3,4\n", "-f csv"))
                .containsExactly(
                        "{\"a\":\"1\",\"b\":\"2\"}",
                        "skipped line 3, which repeats the header",
                        "{\"a\":\"3\",\"b\":\"4\"}");
    }

    @Test
    void shouldPointOutARowOfTotals() throws IOException {
        assertThat(read("a,b\nx,2\nTotal,2\n", "-f csv"))
                .hasSize(3)
                .last()
                .asString()
                .contains("row of totals");
    }

    @Test
    void shouldPointOutARowOfUnits() throws IOException {
        assertThat(read("a,b\n,kg\nx,2\n", "-f csv"))
                .hasSize(3)
                .element(1)
                .asString()
                .contains("may hold units");
        assertThat(read("a,b\nx,\ny,2\n", "-f csv")).hasSize(2);
    }

    @Test
    void shouldSupplyNoRecordOfAFileThatIsRefused(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("people.csv"), CLEAN);
        assertThat(read(RecordInput.open(file, Consoles.silent()), KEYED)).isEqualTo(RECORDS);

        Files.writeString(file, CLEAN + "Bo\n");
        assertThat(read(RecordInput.open(file, Consoles.silent()), KEYED))
                .singleElement()
                .asString()
                .startsWith("line 4 has 1 cell");
    }

    @Test
    void shouldRefuseAnUnclosedQuoteInEndlessInput() throws IOException {
        InputStream endless = new InputStream() {
            @Override
            public int read() {
                return '\n';
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                Arrays.fill(target, offset, offset + length, (byte) '\n');
                return length;
            }
        };

        assertThat(read(
                        new SequenceInputStream(new ByteArrayInputStream("a,b\n1,\"x".getBytes(UTF_8)), endless),
                        "-f csv"))
                .singleElement()
                .asString()
                .startsWith("line 2 begins a record of more than 16,000,000 characters");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a,b\n1,\n", "a,b\r\n1,\r\n", "a,b\r1,\r", "a,b\n1,\"\"\n", "{\"a\":\"1\",\"b\":\"\"}\n"})
    void shouldSupplyARecordWithoutWaitingForTheNext(String text) throws IOException {
        InputStream idle = new InputStream() {
            @Override
            public int read() throws IOException {
                throw new RecordSource.InvalidInputException("waits", "idle");
            }
        };

        assertThat(read(
                        new SequenceInputStream(new ByteArrayInputStream(text.getBytes(UTF_8)), idle),
                        text.startsWith("{") ? "-f objects" : "-f csv"))
                .containsExactly("{\"a\":\"1\",\"b\":\"\"}", "waits (idle)");
    }

    @Test
    void shouldReadTheSameRowsWhereverAPipeSplitsThem() throws IOException {
        byte[] text = "a,b\r\n\"x\r\ny\",\r\n\r\n,\"2\n\"\n3,4\rz\n".getBytes(UTF_8);

        for (int split = 0; split < text.length; split++) {
            InputStream pipe = new SequenceInputStream(
                    new ByteArrayInputStream(text, 0, split), new ByteArrayInputStream(text, split, text.length));
            assertThat(String.join(" ", read(pipe, "-f csv")))
                    .as("split at %d", split)
                    .startsWith("{\"a\":\"x\\r\\ny\",\"b\":\"\"} {\"a\":\"\",\"b\":\"2\\n\"} {\"a\":\"3\",\"b\":\"4\"}"
                            + " line 8 has 1 cell");
        }
    }

    @Test
    void shouldRefuseAWorkbook() {
        assertThatThrownBy(() -> read("PK\3\4...", "-f csv")).hasMessageContaining("is a workbook or an archive");
    }

    @Test
    void shouldPointOutCsvThatAFormatStringSplits() throws IOException {
        assertThat(read("a,1\n\"Lee, Ann\",2\n\"Li, Bo\",3\n", "-f %k,%v\\n"))
                .hasSize(4)
                .element(1)
                .asString()
                .endsWith("use -f csv --key-field COLUMN");
        assertThat(read("\"a\",1\n", "-f %k,%v\\n")).containsExactly("\"a\" 1");
    }
}
