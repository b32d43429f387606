// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.common.primitives.Bytes;
import io.varve.cli.Units;
import io.varve.client.Header;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Detects ambiguous output: a null that looks like an empty string, or a delimiter within a field. Confined to one thread. */
final class OutputCheck implements RecordPrinter {
    private final RecordPrinter printer;
    private final List<Field> fields;
    private final List<Field> headerFields;
    private long nulls;
    private long split;

    /** A key or value that is printed without its length. */
    private record Field(char letter, List<byte[]> delimiters) {}

    private OutputCheck(RecordPrinter printer, InputFormat format) {
        this.printer = printer;
        this.fields = fields(format);
        this.headerFields = format.header() == null ? List.of() : fields(format.header());
    }

    /** Adds the check if {@code produce} accepts the same format. Output in other formats is not meant to be read back as records. */
    static RecordPrinter of(RecordPrinter printer, String format) {
        try {
            return new OutputCheck(printer, InputFormat.parse(format));
        } catch (InvalidFormatException e) {
            return printer;
        }
    }

    private static List<Field> fields(InputFormat format) {
        List<Field> fields = new ArrayList<>();
        List<FormatToken> tokens = format.tokens();
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.get(i) instanceof FormatToken.Field field
                    && "kv".indexOf(field.letter()) >= 0
                    && !InputFormat.isSized(tokens, i)) {
                List<byte[]> delimiters = new ArrayList<>(format.ends());
                if (i + 1 < tokens.size() && tokens.get(i + 1) instanceof FormatToken.Literal next) {
                    delimiters.add(next.bytes());
                }
                fields.add(new Field(field.letter(), delimiters));
            }
        }
        return fields;
    }

    @Override
    public void print(ReadRecord from) throws IOException {
        printer.print(from);
        check(fields, from.record().key(), from.record().value());
        if (!headerFields.isEmpty()) {
            for (Header header : from.record().headers()) {
                check(headerFields, new byte[0], header.value());
            }
        }
    }

    private void check(List<Field> all, byte @Nullable [] key, byte @Nullable [] value) {
        for (Field field : all) {
            byte[] content = field.letter() == 'k' ? key : value;
            if (content == null) {
                nulls++;
            } else if (field.delimiters().stream().anyMatch(delimiter -> Bytes.indexOf(content, delimiter) >= 0)) {
                split++;
            }
        }
    }

    @Override
    public void end() throws IOException {
        printer.end();
    }

    @Override
    public Optional<String> notice() {
        List<String> problems = new ArrayList<>();
        if (nulls > 0) {
            problems.add(Units.grouped(nulls) + (nulls == 1 ? " null was" : " nulls were") + " printed as empty text");
        }
        if (split > 0) {
            problems.add(Units.grouped(split) + (split == 1 ? " field contains" : " fields contain") + " a delimiter");
        }
        return problems.isEmpty()
                ? Optional.empty()
                : Optional.of(String.join(", ", problems) + "; use -o jsonl for unambiguous output");
    }
}
