// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvGenerator;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import io.varve.cli.CommandFailure;
import io.varve.client.ConsumerRecord;
import io.varve.json.JsonWriter;
import io.varve.proto.AclWords;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Prints values that are JSON objects as the rows of a table, for spreadsheets and for {@link CsvInput}. Confined to one thread. */
final class CsvPrinter implements RecordPrinter {
    /** The header has the fields of the records within these limits. */
    private static final int AHEAD_RECORDS = 10_000;

    private static final int AHEAD_BYTES = 4 << 20;

    /** That of Excel and LibreOffice. */
    private static final int COLUMNS_MAX = 16_384;

    /** The options of {@code consume -o csv}. */
    static final class Options {
        @Option(
                names = "--columns",
                split = ",",
                paramLabel = "FIELD",
                description =
                        "With -o csv, print only these fields (default: those of the first 10,000 records, or with"
                                + " -F, --group or --queue those of the first).")
        List<String> columns = new ArrayList<>();

        @Option(
                names = "--separator",
                paramLabel = "CHAR|tab",
                description = "With -o csv, the separator of cells (default: a comma).")
        @Nullable
        String separator;

        @Option(
                names = "--decimal-mark",
                paramLabel = "point|comma",
                description = "With -o csv, the decimal mark of numbers (default: point).")
        CsvOptions.@Nullable DecimalMark decimalMark;

        boolean isGiven() {
            return !columns.isEmpty() || separator != null || decimalMark != null;
        }
    }

    /** @param type null for a string */
    private record Cell(String text, CsvOptions.@Nullable Type type) {}

    private final OutputStream out;
    private final Options options;
    private final StringWriter text = new StringWriter();
    private final CsvGenerator csv;
    private final JsonWriter nested = new JsonWriter();
    private final Set<String> columns;
    private final Map<String, Set<Optional<CsvOptions.Type>>> types = new LinkedHashMap<>();
    private final List<Map<String, Cell>> ahead = new ArrayList<>();
    private final boolean looksAhead;
    private long aheadBytes;
    private long tombstones;
    private boolean hasHeader;

    /** @param looksAhead false if a record must be printed before the next is read, or before it counts as processed */
    CsvPrinter(OutputStream out, Options options, boolean looksAhead) throws IOException {
        this.out = out;
        this.options = options;
        this.columns = new LinkedHashSet<>(options.columns);
        this.looksAhead = looksAhead && columns.isEmpty();
        csv = new CsvFactory().enable(CsvGenerator.Feature.ALWAYS_QUOTE_STRINGS).createGenerator(text);
        csv.setSchema(CsvSchema.emptySchema()
                .withColumnSeparator(Objects.requireNonNullElse(CsvOptions.separator(options.separator), ','))
                .withLineSeparator("\r\n"));
    }

    @Override
    public void print(ReadRecord from) throws IOException {
        byte[] value = from.record().value();
        if (value == null) {
            tombstones++;
            return;
        }
        Map<String, Cell> row = cells(from, value);
        if (options.columns.isEmpty()) {
            addColumns(from, row.keySet());
        }
        ahead.add(row);
        aheadBytes += value.length;
        if (hasHeader || !looksAhead || ahead.size() == AHEAD_RECORDS || aheadBytes >= AHEAD_BYTES) {
            end();
        }
    }

    private Map<String, Cell> cells(ReadRecord from, byte[] value) throws IOException {
        Map<String, Cell> row = new LinkedHashMap<>();
        try (JsonParser json =
                JsonWriter.JSON.createParser(value).enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)) {
            boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
            for (String name; isObject && (name = json.nextFieldName()) != null; ) {
                JsonToken token = json.nextToken();
                row.put(
                        name,
                        switch (token) {
                            case VALUE_NULL -> new Cell("", null);
                            case VALUE_STRING -> new Cell(json.getText(), null);
                            case VALUE_TRUE, VALUE_FALSE -> new Cell(json.getText(), CsvOptions.Type.BOOLEAN);
                            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT ->
                                new Cell(json.getText(), CsvOptions.Type.NUMBER);
                            default ->
                                new Cell(
                                        new String(nested.compact(json), StandardCharsets.UTF_8), CsvOptions.Type.JSON);
                        });
            }
            if (isObject && json.nextToken() == null) {
                return row;
            }
        } catch (JsonProcessingException | CharConversionException e) {
            // The failure below covers this case too.
        }
        throw unfit(
                from, "is not a JSON object with distinct fields", "add --decode if it has a schema, or use -o jsonl");
    }

    private void addColumns(ReadRecord from, Set<String> fields) {
        for (String field : fields) {
            if (!columns.contains(field) && (hasHeader || columns.size() == COLUMNS_MAX)) {
                throw unfit(
                        from,
                        "has the field '%.60s', which is not among the %d columns".formatted(field, columns.size()),
                        "name the columns with --columns A,B,C, or use -o jsonl");
            }
            columns.add(field);
        }
    }

    private static CommandFailure unfit(ReadRecord from, String problem, String hint) {
        ConsumerRecord<byte[], byte[]> record = from.record();
        return CommandFailure.usage(
                "the value at offset " + record.offset() + " of " + record.topic() + ":" + record.partition() + " "
                        + problem,
                hint);
    }

    @Override
    public void end() throws IOException {
        if (!hasHeader && !columns.isEmpty()) {
            hasHeader = true;
            text.write("\ufeff"); // Without this mark, Excel assumes a legacy encoding.
            csv.writeStartArray();
            for (String column : columns) {
                csv.writeString(CellGuards.ofText(column));
            }
            csv.writeEndArray();
        }
        for (int i = 0; hasHeader && i < ahead.size(); i++) {
            csv.writeStartArray();
            for (String column : columns) {
                write(column, ahead.get(i).get(column));
            }
            csv.writeEndArray();
        }
        ahead.clear();
        csv.flush();
        out.write(text.toString().getBytes(StandardCharsets.UTF_8));
        text.getBuffer().setLength(0);
    }

    private void write(String column, @Nullable Cell cell) throws IOException {
        if (cell == null || cell.text.isEmpty()) {
            csv.writeString("");
            return;
        }
        types.computeIfAbsent(column, _ -> new HashSet<>()).add(Optional.ofNullable(cell.type));
        if (cell.type == CsvOptions.Type.NUMBER) {
            boolean hasComma = options.decimalMark == CsvOptions.DecimalMark.COMMA;
            String number = CellGuards.ofNumber(hasComma ? cell.text.replace('.', ',') : cell.text);
            if (number.equals(cell.text)) {
                csv.writeRawValue(number);
            } else {
                csv.writeString(number);
            }
        } else {
            csv.writeString(CellGuards.ofText(cell.text));
        }
    }

    @Override
    public Optional<String> notice() {
        List<String> notices = new ArrayList<>();
        if (tombstones > 0) {
            notices.add(tombstones + (tombstones == 1 ? " record has" : " records have")
                    + " no value, and therefore no row");
        }
        StringJoiner typed = new StringJoiner(",");
        types.forEach((column, seen) -> seen.stream()
                .filter(_ -> seen.size() == 1)
                .flatMap(Optional::stream)
                .forEach(type -> typed.add(column + "=" + type.word())));
        if (typed.length() > 0) {
            notices.add("to keep the types, read the table with produce -f csv --types "
                    + AclWords.shell(typed.toString()) + " --decimal-mark "
                    + (options.decimalMark == CsvOptions.DecimalMark.COMMA ? "comma" : "point"));
        }
        return notices.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", notices));
    }
}
