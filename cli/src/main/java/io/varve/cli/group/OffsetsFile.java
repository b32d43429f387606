// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import io.varve.cli.CommandFailure;
import io.varve.cli.InputFile;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.OffsetReset;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a group's offsets from a table that a person, a spreadsheet or Kafka's tools wrote. Without a header the columns are
 * {@code [GROUP,]TOPIC,PARTITION,OFFSET}. A line that could mean two things is refused. <i>Confined to one thread.</i>
 */
final class OffsetsFile {
    private static final String FORM = "write one line TOPIC,PARTITION,OFFSET per partition, such as orders,0,1500";
    private static final char BLANKS = ' ';
    private static final List<Character> SEPARATORS = List.of('\t', ';', ',', '|', BLANKS);
    private static final CsvFactory CSV = new CsvFactory().enable(CsvParser.Feature.TRIM_SPACES);
    private static final Pattern SEP = Pattern.compile("(?i)\"?sep=(.)[\",;\\s]*");
    private static final Pattern NUMERIC = Pattern.compile("[-+\u2212]?\\p{Nd}[\\p{Nd} ,.'_]*([eE][-+]?\\d+)?");
    private static final Pattern WHOLE = Pattern.compile("\\+?(\\p{Nd}+)([.,]00?)?");
    /** 5.000 and 5,000 are left out: each is five in some countries and five thousand in others. */
    private static final Pattern GROUPED =
            Pattern.compile("(?!\\d+[.,]000$)\\+?([1-9]\\d{0,2}([ ,.'_])\\d{3}(\\2\\d{3})*)");

    private final Path file;
    private final String group;
    private final Map<TopicPartition, Row> rows = new LinkedHashMap<>();
    private final Set<String> otherGroups = new TreeSet<>();
    /** The lines above a table without a header that have the cells of a row but no number, by line number. */
    private final Map<Integer, List<String>> titles = new LinkedHashMap<>();

    private List<Character> separators = SEPARATORS;
    private @Nullable OffsetColumns header;
    private char headerSeparator;
    /** The parse error of a line above the table. It is discarded if a header follows, because the line was then a title. */
    private @Nullable CommandFailure deferredFailure;

    private int lineNumber;

    private record Row(long offset, int lineNumber) {}

    private OffsetsFile(Path file, String group) {
        this.file = file;
        this.group = plain(group);
    }

    /**
     * Returns the rows of this group, which are all rows if the file has no group column.
     *
     * @param notes receives a note for each line that resembles a row but is skipped as a title
     */
    static List<OffsetReset> read(Path file, Charset encoding, String group, Consumer<String> notes) {
        OffsetsFile reader = new OffsetsFile(file, group);
        for (String line :
                SavedOutput.asOffsets(List.of(InputFile.read(file, encoding).split("\\R", -1)), group, notes)) {
            reader.take(plain(line));
        }
        List<OffsetReset> resets = reader.finish();
        reader.titles.forEach((number, cells) -> notes.accept(reader.checkTitle(number, cells)));
        return resets;
    }

    /** Returns a note, or refuses a line that names a topic of the table, because it is then a row with mistyped numbers. */
    private String checkTitle(int number, List<String> cells) {
        String where = "line %d of %s, '%s'".formatted(number, file, String.join(",", cells));
        if (rows.keySet().stream().anyMatch(row -> row.topic().equals(cells.get(cells.size() - 3)))) {
            throw CommandFailure.usage(where + ": its partition and offset are not numbers", FORM);
        }
        return "skipped " + where + ", which has no numbers";
    }

    /** Turns no-break spaces, full-width digits and typographic quotes into their ASCII forms. */
    private static String plain(String text) {
        return Normalizer.normalize(text, Normalizer.Form.NFKC)
                .replaceAll("[\u201c\u201d\u201e]", "\"")
                .replace("\u200b", "");
    }

    private void take(String line) {
        lineNumber++;
        Matcher sep = SEP.matcher(line);
        if (sep.matches()) {
            separators = List.of(sep.group(1).charAt(0));
            return;
        }
        if (line.matches("[-=+:,;|\"\\s]*")) {
            return;
        }
        boolean comment = line.matches("\\W*#.*") && !group.startsWith("#");
        boolean numbers = Stream.of(line.split("[,;|\"\\s]+", -1)).anyMatch(NUMERIC.asMatchPredicate());
        boolean above = rows.isEmpty() && otherGroups.isEmpty();
        try {
            if (!numbers && (above || !comment) && takeHeader(line, comment)) {
                deferredFailure = above ? null : deferredFailure;
                if (above) {
                    titles.clear();
                }
            } else if (!comment && (numbers || !above)) {
                takeRow(line);
            } else if (!comment) {
                List<String> cells = rowCells(line);
                if (cells.size() == OffsetColumns.PLAIN.count() || cells.size() == OffsetColumns.WITH_GROUP.count()) {
                    titles.put(lineNumber, cells);
                }
            }
        } catch (IllegalArgumentException e) {
            if (comment && !line.matches(".*[,;|\\t].*")) {
                return; // This is prose that happens to name a column.
            }
            CommandFailure failure = CommandFailure.usage(
                    "line %d of %s, '%s': %s".formatted(lineNumber, file, line.strip(), e.getMessage()), FORM);
            if (!above || header != null) {
                throw failure;
            }
            deferredFailure = deferredFailure == null ? failure : deferredFailure;
        }
    }

    private boolean takeHeader(String line, boolean comment) {
        for (char separator : separators) {
            List<String> cells = cells(comment ? line.replaceFirst("#", "") : line, separator);
            Optional<OffsetColumns> found = OffsetColumns.ofHeader(cells, separator == BLANKS);
            if (found.isPresent()) {
                header = found.get();
                headerSeparator = separator;
                return true;
            }
        }
        return false;
    }

    private void takeRow(String line) {
        List<String> cells = rowCells(line);
        OffsetColumns columns = header == null ? columnsWithoutHeader(cells) : header;
        if (cells.size()
                <= Math.max(
                        Math.max(columns.group(), columns.topic()), Math.max(columns.partition(), columns.offset()))) {
            throw new IllegalArgumentException("it has %d of %d columns%s"
                    .formatted(
                            cells.size(),
                            columns.count(),
                            line.contains("\"") ? ", so check that each pair of quotes encloses one cell" : ""));
        }
        if (header != null
                && (cells.size() > columns.count() || (headerSeparator == BLANKS && cells.size() < columns.count()))) {
            throw new IllegalArgumentException(
                    "it has %d columns, and the header has %d".formatted(cells.size(), columns.count()));
        }
        if (columns.group() >= 0 && !cells.get(columns.group()).equals(group)) {
            if (cells.get(columns.group()).isEmpty()) {
                throw new IllegalArgumentException("its group is empty");
            }
            otherGroups.add(cells.get(columns.group()));
            return;
        }
        String topic = cells.get(columns.topic());
        if (!topic.matches("[\\w.-]+")) {
            throw new IllegalArgumentException("'" + topic + "' is not the name of a topic");
        }
        var partition =
                new TopicPartition(topic, (int) number("partition", cells.get(columns.partition()), Integer.MAX_VALUE));
        long offset = number("offset", cells.get(columns.offset()), Long.MAX_VALUE);
        Row earlier = rows.putIfAbsent(partition, new Row(offset, lineNumber));
        if (earlier != null && earlier.offset() != offset) {
            throw new IllegalArgumentException(
                    "line %d gives this partition the offset %d".formatted(earlier.lineNumber(), earlier.offset()));
        }
    }

    /** Without a wide header, the first separator that yields a whole row counts, or else the one that yields the most cells. */
    private List<String> rowCells(String line) {
        if (header != null && header.count() > OffsetColumns.PLAIN.count()) {
            return cells(line, headerSeparator);
        }
        return separators.stream()
                .map(separator -> cells(line, separator).stream()
                        .dropWhile(String::isEmpty)
                        .toList())
                .reduce((first, next) ->
                        first.size() >= OffsetColumns.PLAIN.count() || first.size() >= next.size() ? first : next)
                .orElseThrow();
    }

    private static OffsetColumns columnsWithoutHeader(List<String> cells) {
        if (cells.size() <= OffsetColumns.PLAIN.count()) {
            return OffsetColumns.PLAIN;
        }
        List<Boolean> numeric =
                cells.stream().skip(1).map(NUMERIC.asMatchPredicate()::test).toList();
        if (numeric.equals(List.of(false, true, true))) {
            return OffsetColumns.WITH_GROUP;
        }
        if (numeric.lastIndexOf(true) >= 2) {
            throw new IllegalArgumentException("it has " + cells.size()
                    + " columns, so a header must name the topic, partition and offset columns");
        }
        return OffsetColumns.PLAIN;
    }

    /** Drops empty cells at the end. A line whose quotes do not fit this separator has no cells. */
    private static List<String> cells(String line, char separator) {
        List<String> cells = new ArrayList<>();
        try (JsonParser parser =
                CSV.createParser(separator == BLANKS ? line.strip().replaceAll("\\s+", " ") : line)) {
            parser.setSchema(CsvSchema.emptySchema().withColumnSeparator(separator));
            parser.nextToken(); // The beginning of the row.
            while (parser.nextToken() == JsonToken.VALUE_STRING) {
                cells.add(parser.getText().strip());
            }
        } catch (IOException e) {
            return List.of();
        }
        while (!cells.isEmpty() && cells.getLast().isEmpty()) {
            cells.removeLast();
        }
        return cells;
    }

    private static long number(String name, String cell, long max) {
        Matcher whole = WHOLE.matcher(cell);
        Matcher grouped = GROUPED.matcher(cell);
        if (whole.matches() || grouped.matches()) {
            BigInteger value =
                    new BigInteger((whole.matches() ? whole : grouped).group(1).replaceAll("\\P{Nd}", ""));
            if (value.compareTo(BigInteger.valueOf(max)) > 0) {
                throw new IllegalArgumentException("the " + name + " " + cell + " is larger than " + max);
            }
            return value.longValue();
        }
        if (name.equals("offset") && cell.matches("[-\u2212]\\d*")) {
            throw new IllegalArgumentException(
                    "'" + cell
                            + "' is not an offset; remove the line to leave the partition as it is, or move it with --to beginning or --to end");
        }
        throw new IllegalArgumentException(
                "the " + name + " '" + cell + "' is not a whole number in plain digits, from 0");
    }

    private List<OffsetReset> finish() {
        if (deferredFailure != null) {
            throw deferredFailure;
        }
        if (rows.isEmpty()) {
            throw otherGroups.isEmpty()
                    ? CommandFailure.usage("there is no line TOPIC,PARTITION,OFFSET in " + file, FORM)
                    : CommandFailure.usage(
                            file + " has no line for group " + group + ", only for "
                                    + otherGroups.stream().limit(5).collect(Collectors.joining(", ")),
                            "name that group, or remove the group column to give its offsets to " + group);
        }
        return rows.entrySet().stream()
                .map(row -> OffsetReset.newBuilder()
                        .setTopic(row.getKey().topic())
                        .setPartition(row.getKey().partition())
                        .setOffset(row.getValue().offset())
                        .build())
                .toList();
    }
}
