// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.SerializedString;
import io.varve.cli.records.RecordSource.InputRecord;
import io.varve.cli.records.RecordSource.InvalidInputException;
import io.varve.json.JsonWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts each row of a CSV table to a JSON object. A type is never inferred from a cell, so 007 stays a string. Confined to one thread. */
final class CsvInput {
    private static final Pattern NUMBER = Pattern.compile("-?(?:0|[1-9]\\d*)(?:\\.\\d+)?(?:[eE][-+]?\\d+)?");
    private static final Pattern MAYBE_THOUSANDS = Pattern.compile("-?[1-9]\\d{0,2}\\.\\d{3}");
    private static final Pattern GROUPED_WITH_POINT = grouped(",", ".");
    private static final Pattern GROUPED_WITH_COMMA = grouped(".", ",");
    private static final String NUMBER_OR_DATE = "-?\\d[\\d.,:/ TZ+-]*";
    private static final String RENAME = "name all columns with --columns A,B,C --header-line ";

    private final CsvRows rows;
    private final CsvOptions options;
    private final Consumer<String> notices;
    private final @Nullable List<String> header;
    private final long headerLine;
    private final List<String> names;
    private final Map<String, CsvOptions.Type> types = new LinkedHashMap<>();
    private final List<Column> columns = new ArrayList<>();
    private final Matcher number = NUMBER.matcher("");

    private @Nullable List<String> previous;
    private long laterRows;

    /** A column, with the JSON types that its cells may have. */
    private record Column(
            SerializedString name, boolean isNullable, boolean isString, boolean isNumber, boolean isBoolean) {
        Column(String name, Set<String> types) {
            this(
                    new SerializedString(name),
                    types.contains("null"),
                    types.contains("string"),
                    types.contains("number"),
                    types.contains("boolean"));
        }
    }

    /** @param schemaTypes gives the types of a column that {@code --types} does not name */
    CsvInput(TextInput text, CsvOptions options, Function<String, Set<String>> schemaTypes, Consumer<String> notices)
            throws IOException {
        this.options = options;
        this.notices = notices;
        rows = new CsvRows(text, options.separator(), options.headerLine);
        header = options.columns.isEmpty() || options.headerLine > 0 ? rows.next() : null;
        headerLine = rows.line();
        names = (header != null && options.columns.isEmpty() ? header : options.columns)
                .stream().map(CellGuards::remove).map(String::strip).toList();
        options.types.forEach((name, type) -> types.put(column(name), type));
        Set<String> seen = new HashSet<>();
        for (String name : names) {
            if (options.columns.isEmpty() && options.headerLine == 0 && name.matches(NUMBER_OR_DATE)) {
                throw new InvalidInputException(
                        "line " + headerLine + " may not be a header, because '" + name + "' is a number or a date",
                        "add --header-line " + headerLine + " if it is, or else name the columns with --columns A,B,C");
            }
            if (!name.isEmpty() && !seen.add(name)) {
                throw new InvalidInputException("two columns are named '" + name + "'", RENAME + headerLine);
            }
            CsvOptions.Type given = types.get(name);
            columns.add(new Column(name, given == null ? schemaTypes.apply(name) : Set.of(given.word(), "null")));
        }
        for (String name : types.keySet()) {
            if (!names.isEmpty() && !seen.contains(name)) {
                throw new InvalidInputException(
                        "'" + name + "' is not among the columns: "
                                + String.join(", ", names).replaceAll("(, )+$", ""),
                        "check --types, or skip a title with --header-line N");
            }
        }
    }

    /** Returns the name of the column that is meant. It may differ in letter case and white space, if only one column does. */
    String column(String given) {
        List<String> similar = names.stream()
                .filter(name -> name.replaceAll("\\s+", " ")
                        .equalsIgnoreCase(given.strip().replaceAll("\\s+", " ")))
                .toList();
        return similar.size() == 1 ? similar.getFirst() : given;
    }

    /** Returns the next row as a record, or null at the end. */
    @Nullable
    InputRecord next(JsonWriter writer) throws IOException {
        List<String> cells = rows.next();
        for (; cells != null && cells.equals(header); cells = rows.next()) {
            notices.accept("skipped line " + rows.line() + ", which repeats the header");
        }
        if (cells == null) {
            if (previous != null && previous.get(0).matches("(?i)(grand )?(totals?|sum):?")) {
                notices.accept("the last row may be a row of totals, but it is sent as a record");
            }
            return null;
        }
        if (cells.size() != names.size()) {
            throw misfit(
                    "has " + cells.size() + (cells.size() == 1 ? " cell" : " cells") + " instead of " + names.size(),
                    "give each row one cell for each column, and quote a cell that contains the separator");
        }
        JsonGenerator json = writer.generator();
        json.writeStartObject();
        for (int i = 0; i < cells.size(); i++) {
            if (!names.get(i).isEmpty()) {
                write(json, columns.get(i), CellGuards.remove(cells.get(i)));
            } else if (!cells.get(i).isEmpty()) {
                throw misfit("has a value in column " + (i + 1) + ", which has no name", RENAME + headerLine);
            }
        }
        json.writeEndObject();
        if (previous != null && ++laterRows == 1 && mayBeUnits(previous, cells)) {
            notices.accept("the first row may hold units or a second header, but it is sent as a record");
        }
        previous = cells;
        return InputRecord.ofLine(rows.line(), null, writer.take());
    }

    /** A spreadsheet saves a long number as it shows it, and different keys then become the same. */
    static @Nullable InputRecord refuseRoundedKey(@Nullable InputRecord row) throws IOException {
        byte[] key = row == null ? null : row.key();
        String text = key == null ? "" : new String(key, StandardCharsets.ISO_8859_1);
        if (row != null && text.contains("+") && text.matches("\"?\\d([.,]\\d+)?[eE]\\+\\d+\"?")) {
            throw new InvalidInputException(
                    "line " + row.line() + " has the key " + text + ", which a spreadsheet has probably rounded",
                    "give the column the format 0 or Text in the spreadsheet, and save it again");
        }
        return row;
    }

    /** Returns whether the first row has no number, and has text above a number of the second. */
    private static boolean mayBeUnits(List<String> first, List<String> second) {
        return first.stream().noneMatch(cell -> cell.matches(NUMBER_OR_DATE))
                && IntStream.range(0, first.size())
                        .anyMatch(i -> !first.get(i).isEmpty() && second.get(i).matches(NUMBER_OR_DATE));
    }

    /** A cell that fits none of the schema's types remains a string, which the schema accepts, as for a date, or refuses in its own terms. */
    private void write(JsonGenerator json, Column column, String cell) throws IOException {
        String name = column.name().getValue();
        if (cell.isEmpty() && !column.isNullable() && !column.isString()) {
            return;
        }
        json.writeFieldName(column.name());
        if (cell.isEmpty() && column.isNullable()) {
            json.writeNull();
        } else if (column.isString()) {
            json.writeString(cell);
        } else if (column.isNumber() && number.reset(withPoint(name, cell)).matches()) {
            json.writeNumber(number.group());
        } else if (column.isBoolean() && (cell.equalsIgnoreCase("true") || cell.equalsIgnoreCase("false"))) {
            json.writeBoolean(Boolean.parseBoolean(cell));
        } else if (types.get(name) == CsvOptions.Type.JSON) {
            json.writeRawValue(compact(name, cell));
        } else if (types.containsKey(name)) {
            throw column.isNumber()
                    ? invalidCell(name, cell, "is not a number", numberHint(cell))
                    : invalidCell(name, cell, "is not true or false", "correct it, or omit the type");
        } else {
            json.writeString(cell);
        }
    }

    private String compact(String name, String cell) throws IOException {
        try (JsonParser json = JsonWriter.JSON.createParser(cell)) {
            byte[] value = json.nextToken() == null ? null : new JsonWriter().compact(json);
            if (value != null && json.nextToken() == null) {
                return new String(value, StandardCharsets.UTF_8);
            }
        } catch (JsonProcessingException e) {
            // The refusal below covers this case too.
        }
        throw invalidCell(name, cell, "is not JSON", "correct it, or omit the type");
    }

    /** Returns the cell as JSON spells a number, if it is one. */
    private String withPoint(String name, String cell) throws IOException {
        if (options.decimalMark != null) {
            return withPoint(cell, options.decimalMark);
        }
        // Only a comma between cells shows that the table is from a country where the point is the decimal mark.
        if ((rows.separator() != ',' || names.size() == 1)
                && MAYBE_THOUSANDS.matcher(cell).matches()) {
            throw invalidCell(
                    name,
                    cell,
                    "may have a thousands separator",
                    "add --decimal-mark comma if it means " + cell.replace(".", "") + ", or else --decimal-mark point");
        }
        return cell;
    }

    private static String withPoint(String cell, CsvOptions.DecimalMark mark) {
        boolean isComma = mark == CsvOptions.DecimalMark.COMMA;
        Matcher grouped = (isComma ? GROUPED_WITH_COMMA : GROUPED_WITH_POINT).matcher(cell);
        String plain = grouped.matches() ? cell.replace(grouped.group(1), "") : cell;
        return !isComma ? plain : plain.contains(".") ? "" : plain.replace(',', '.');
    }

    /** The groups before the last may have two digits, as in India. */
    private static Pattern grouped(String separator, String mark) {
        return Pattern.compile("-?[1-9]\\d{0,2}([" + separator + " '\u2019\u00a0\u202f])(?:\\d{2,3}\\1)*\\d{3}(?:["
                + mark + "]\\d+)?");
    }

    private String numberHint(String cell) {
        List<String> ways = Stream.of(CsvOptions.DecimalMark.values())
                .filter(mark -> NUMBER.matcher(withPoint(cell, mark)).matches())
                .map(mark -> "if it means " + withPoint(cell, mark) + ", use --decimal-mark "
                        + mark.name().toLowerCase(Locale.ROOT))
                .toList();
        return !ways.isEmpty()
                ? String.join("; ", ways)
                : "write it as in " + (options.decimalMark == CsvOptions.DecimalMark.COMMA ? "-1234,5" : "-1234.5")
                        + ", or omit the type to send it as a string";
    }

    private InvalidInputException invalidCell(String name, String cell, String problem, String hint) {
        return new InvalidInputException(
                "line %d: '%.40s' in column '%s' %s".formatted(rows.line(), cell, name, problem), hint);
    }

    private InvalidInputException misfit(String problem, String hint) {
        boolean maybeTitle = previous == null && header != null;
        return new InvalidInputException(
                "line " + rows.line() + " " + problem,
                (maybeTitle
                                ? "if line " + headerLine + " is a title, add --header-line " + rows.line()
                                        + "; otherwise "
                                : "")
                        + hint);
    }
}
