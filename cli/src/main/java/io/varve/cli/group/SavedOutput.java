// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the tables of {@code group lag} and {@code group reset-offsets} into an offsets file with the same line numbers. Stateless. */
final class SavedOutput {
    /** In all of them, the third column has the offsets that the group had when the command started. */
    private static final Pattern HEADER =
            Pattern.compile("\\s*TOPIC +PARTITION +(COMMITTED +END +LAG +LAG-TIME|WAS +IS +STEP|IS +WOULD BE +STEP).*");

    private static final Pattern GROUP = Pattern.compile("GROUP (.+?) {3}STATE .*");
    private static final Pattern NO_ROW = Pattern.compile("(TOTAL LAG|note:|the group has no) .*|\\s*");

    private SavedOutput() {}

    /** Returns the lines unchanged unless they have such a table. */
    static List<String> asOffsets(List<String> lines, String wantedGroup, Consumer<String> notes) {
        Optional<Matcher> header =
                lines.stream().map(HEADER::matcher).filter(Matcher::matches).findFirst();
        if (header.isEmpty()) {
            return lines;
        }
        notes.accept(
                "taking the offsets from the column " + header.get().group(1).split(" ", -1)[0]);
        List<String> converted = new ArrayList<>();
        String group = wantedGroup;
        for (String line : lines) {
            Matcher head = GROUP.matcher(line);
            group = head.matches() ? head.group(1) : group;
            String[] cells = line.strip().split(" +", -1);
            if (HEADER.matcher(line).matches()) {
                converted.add("group,topic,partition,offset");
            } else if (head.matches() || NO_ROW.matcher(line).matches() || (cells.length > 2 && cells[2].equals("-"))) {
                converted.add("");
            } else {
                converted.add('"' + group.replace("\"", "\"\"") + "\","
                        + Stream.of(cells).limit(3).collect(Collectors.joining(",")));
            }
        }
        return converted;
    }
}
