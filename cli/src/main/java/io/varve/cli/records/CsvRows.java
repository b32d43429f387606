// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import io.varve.cli.records.RecordSource.InvalidInputException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the beginning and the separator of a CSV table, and splits it into rows. Confined to one thread. */
final class CsvRows {
    private static final Pattern SEP_LINE = Pattern.compile("(?i)\"?sep=(.)[\",;\\s]*");
    private static final Pattern OPEN_QUOTE = Pattern.compile("(?<![^,;|\\s])\"[^\"]*$");
    private static final int TITLE_LINES = 20;
    private static final int MAX_COLUMNS = 100_000;
    private static final Writer DISCARD = Writer.nullWriter();

    private final TextInput text;
    private final JsonParser parser;
    private final char separator;
    private long skippedLines;
    private long line;
    /** The last two characters that the parser has fetched. */
    private String fetched = "";

    /** @param firstLine the lines before this one are skipped */
    CsvRows(TextInput text, @Nullable Character givenSeparator, int firstLine) throws IOException {
        this.text = text;
        BufferedReader lines = new BufferedReader(text) {
            @Override
            public int read(char[] target, int offset, int length) throws IOException {
                int read = super.read(target, offset, length);
                fetched = read < 1 ? "" : new String(target, offset + Math.max(0, read - 2), Math.min(2, read));
                return read;
            }
        };
        Character declared = givenSeparator;
        String first;
        for (; ; skippedLines++) {
            text.beginRecord(skippedLines + 1);
            lines.mark(TextInput.MAX_RECORD_CHARS + 2 * TextInput.CHUNK_CHARS);
            first = lines.readLine();
            Matcher sepLine = SEP_LINE.matcher(first == null ? "" : first);
            if (sepLine.matches()) {
                declared = givenSeparator == null ? (Character) sepLine.group(1).charAt(0) : givenSeparator;
            } else if (first == null || (skippedLines + 1 >= firstLine && !isBlank(first))) {
                break;
            }
        }
        line = skippedLines + 1;
        if (first == null && firstLine > 0) {
            throw new InvalidInputException("there is no header on line " + firstLine, "check --header-line");
        }
        separator = declared != null ? declared : first == null ? ',' : detectSeparator(first, lines);
        lines.reset();
        lines.mark(0); // The reader would otherwise copy all that follows the mark for each chunk.
        parser = new CsvFactory().enable(CsvParser.Feature.TRIM_SPACES).createParser(lines);
        parser.setSchema(CsvSchema.emptySchema().withColumnSeparator(separator));
    }

    private static boolean isBlank(String line) {
        return line.matches("[\\s,;|\"]*") && !endsInQuotes(line);
    }

    private static boolean endsInQuotes(String text) {
        return OPEN_QUOTE.matcher(withoutQuotedCells(text)).find();
    }

    /** A quote within a cell, as in 5" disk, opens nothing. */
    private static String withoutQuotedCells(String text) {
        return text.replace("\"\"", "").replaceAll("(?<![^,;|\\s])\"[^\"]*\"", "x");
    }

    private char detectSeparator(String first, BufferedReader rest) throws IOException {
        if (first.matches("\\s*(\\[|\\[?\\s*\\{\\s*(\".*)?)")) {
            throw new InvalidInputException("line " + line + " is JSON, not CSV", "use -f objects");
        }
        String row = first;
        int i = 1;
        for (String more; i <= TITLE_LINES && endsInQuotes(row) && (more = rest.readLine()) != null; i++) {
            row += "\n" + more;
        }
        String found = separatorsIn(row);
        if (found.length() > 1) {
            throw new InvalidInputException(
                    "line " + line + " has more than one possible separator: "
                            + String.join(" and ", found.split("")).replace("\t", "tab"),
                    "choose one, as in --separator ';', or skip a title with --header-line N");
        }
        for (; found.isEmpty() && i <= TITLE_LINES; i++) {
            String later = rest.readLine();
            if (later != null
                    && !later.matches("[\\s,;|]*")
                    && !separatorsIn(later).isEmpty()) {
                throw new InvalidInputException(
                        "line " + line + " has no separator but line " + (line + i) + " has, so it may be a title",
                        "add --header-line " + (line + i)
                                + " if that is the header, or --separator tab if there is only one column");
            }
        }
        return found.isEmpty() ? ',' : found.charAt(0);
    }

    private static String separatorsIn(String line) {
        String unquoted = OPEN_QUOTE.matcher(withoutQuotedCells(line)).replaceFirst("");
        StringBuilder found = new StringBuilder();
        ",;\t|".chars().filter(c -> unquoted.indexOf(c) >= 0).forEach(found::appendCodePoint);
        return found.toString();
    }

    /** Returns the cells of the next row that is not empty, or null at the end. */
    @Nullable
    List<String> next() throws IOException {
        List<String> cells = new ArrayList<>();
        boolean isEmpty = true;
        while (isEmpty) {
            cells.clear();
            if (parser.currentToken() == JsonToken.VALUE_STRING) {
                parser.nextToken(); // The end of the previous row.
            }
            line = skippedLines + parser.currentLocation().getLineNr();
            text.beginRecord(line);
            try {
                if (parser.nextToken() == null) {
                    return null;
                }
                while (parser.nextToken() == JsonToken.VALUE_STRING && cells.size() <= MAX_COLUMNS) {
                    cells.add(parser.getText());
                    isEmpty &= cells.getLast().isEmpty();
                    if (isAtLastFetchedLineEnd()) {
                        break;
                    }
                }
            } catch (JsonProcessingException e) {
                throw new InvalidInputException(
                        "line " + line + ": the quote that opens cell " + (cells.size() + 1)
                                + " is not closed at the end of that cell",
                        "close it, and write a quote within a quoted cell twice, as in \"5\"\" disk\"");
            }
            if (cells.size() > MAX_COLUMNS) {
                throw new InvalidInputException(
                        "line " + line + " has more than " + MAX_COLUMNS + " cells", "check the line ends");
            }
        }
        return cells;
    }

    /** There, the parser would wait for the next row before it reports the end of this one, which would delay a row from a pipe. */
    private boolean isAtLastFetchedLineEnd() throws IOException {
        int unread = parser.releaseBuffered(DISCARD);
        return unread == 0 ? fetched.endsWith("\n") || fetched.endsWith("\r") : unread == 1 && fetched.equals("\r\n");
    }

    /** Returns the line on which the latest row begins. */
    long line() {
        return line;
    }

    char separator() {
        return separator;
    }
}
