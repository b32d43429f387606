// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OffsetsFileTest {
    @TempDir
    private Path directory = Path.of("");

    private final List<String> notes = new ArrayList<>();

    @Test
    void shouldSayThatItSkipsALineWithTheCellsOfARow() throws IOException {
        assertThat(read("Export\npayments,O,five\norders,0,5".getBytes(StandardCharsets.UTF_8)))
                .containsExactly("orders:0=5");

        assertThat(notes).singleElement().asString().contains("skipped line 2", "payments,O,five");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "orders,0,1500\norders,1,7",
                "orders 0  1500\r\n\r\n\"orders\";\t1;\"7\";\r\n",
                "orders, 0, 1500\n\"orders\"  \"1\" +7",
                "\"Saved\" by Ann\nTOPIC\tPartition\tOFFSET\tnote\n\t\t\t\norders\t0\t1500\t5\" disk\norders\t1\t7",
                "Thema;Teil;Stand\norders;0;1500\norders;1;7",
                "name,part,offset\norders,0,1500\norders,1,7",
                "topic,partition,log-end-offset\norders,0,1500\norders,1,7",
                "topic,offset,partition\norders,1500,0\norders,7,1",
                "#topic,offset,part\norders,1500,0\norders,7,1",
                "Offset;Note;Partition ID;Topic Name\n1.500;\"a; b\";0;orders\n7,0;;1;orders",
                ",topic,partition,offset,lag\n0,orders,0,\"1,500\",3\n1,orders,1,7.0,",
                "billing,orders,0,1500\nshipping,orders,0,9\nbilling,orders,1,7",
                "Offsets of 31 January 2026,,\nOffset per topic and partition\n,,\ntopic,partition,offset\norders,0,1500\norders,1,7",
                "sep=|\norders|0|1\u00a0500\norders|1|7",
                "# topic offsets\norders,0,1500\norders,1,7",
                "# saved at 12\norders,0,1500,checked\norders,1,7\norders,1,7\n# by topic",
                "topic,partition,offset\norders,0,1500\npartition,offset,topic\n1,7,orders",
                "GROUP   TOPIC  PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID\nbilling orders 0 1500 1600 100 -\nbilling orders 1 7 7 0 -",
            })
    void shouldReadWhatIsUnambiguous(String text) throws IOException {
        assertThat(read(text.getBytes(StandardCharsets.UTF_8))).containsExactly("orders:0=1500", "orders:1=7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "UTF-16BE", "windows-1252"})
    void shouldReadAnotherEncodingOnlyWhenItIsNamed(String charset) throws IOException {
        byte[] content = "Stand M\u00e4rz\norders,0,5".getBytes(charset);

        assertThat(read(content, Charset.forName(charset))).containsExactly("orders:0=5");
        assertThatThrownBy(() -> read(content)).hasMessageContaining("is not UTF-8 text (line 1 ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            orders,0,-1                                  | 1 | '-1' is not an offset
            orders,0,5/orders,-1,5                       | 2 | the partition '-1'
            orders,O,5/orders,1,5                        | 1 | the partition 'O'
            orders,0/orders,1,5                          | 1 | it has 2 of 3 columns
            orders,0,5/orders,0,6                        | 2 | line 1 gives this partition the offset 5
            orders,0,1,500                               | 1 | a header must name
            topic,partition,offset/orders,0,1,500        | 2 | it has 4 columns, and the header has 3
            orders;0;5.000                               | 1 | the offset '5.000'
            orders,0,1.23E+11                            | 1 | the offset '1.23E+11'
            orders,0,99999999999999999999                | 1 | is larger than
            topic,partition,lag/orders,0,5               | 1 | no column named offset
            offset,a,b/5,0,1                             | 1 | no column named topic
            topic,partition,offset,new offset/a,0,5,6    | 1 | 'offset' and 'new offset'
            Topic offsets export/orders,0,5              | 1 | a title or a header
            orders,0,5/orders,O,5,checked                | 2 | the partition 'O'
            orders,O,five/orders,1,5                     | 1 | are not numbers
            "orders,0,5"                                 | 1 | each pair of quotes encloses one cell
            orders,0,5/orders,"1,5                       | 2 | each pair of quotes encloses one cell
            orders,0,5/Total,,5                          | 2 | the partition ''
            orders,0,5/orders,one,five                   | 2 | the partition 'one'
            """)
    void shouldRefuseWhatIsAmbiguousWithItsLine(String lines, int line, String problem) {
        assertThatThrownBy(() -> read(lines.replace('/', '\n').getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(CommandFailure.class)
                .hasMessageStartingWith("line " + line + " of ")
                .hasMessageContaining(problem);
    }

    @Test
    void shouldRefuseAFileOfAnotherGroupAndOneThatIsMissing() {
        assertThatThrownBy(() -> read("shipping,orders,0,9".getBytes(StandardCharsets.UTF_8)))
                .hasMessageEndingWith("has no line for group billing, only for shipping");
        assertThatThrownBy(() ->
                        OffsetsFile.read(directory.resolve("none"), StandardCharsets.UTF_8, "billing", notes::add))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("there is no file");
    }

    private List<String> read(byte[] content) throws IOException {
        return read(content, StandardCharsets.UTF_8);
    }

    private List<String> read(byte[] content, Charset encoding) throws IOException {
        return OffsetsFile.read(Files.write(directory.resolve("offsets.csv"), content), encoding, "billing", notes::add)
                .stream()
                .map(reset -> reset.getTopic() + ":" + reset.getPartition() + "=" + reset.getOffset())
                .toList();
    }
}
