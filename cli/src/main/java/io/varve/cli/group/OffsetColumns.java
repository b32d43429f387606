// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Which columns of an offsets file hold the group, the topic, the partition and the offset. <i>Immutable.</i>
 *
 * @param group -1 if there is no such column
 * @param count how many columns the header has
 */
record OffsetColumns(int group, int topic, int partition, int offset, int count) {
    static final OffsetColumns PLAIN = new OffsetColumns(-1, 0, 1, 2, 3);
    /** What {@code kafka-consumer-groups --export} writes for several groups. */
    static final OffsetColumns WITH_GROUP = new OffsetColumns(0, 1, 2, 3, 4);

    private static final Pattern GROUP = Pattern.compile("(consumer)?group(id|name)?");
    private static final Pattern TOPIC = Pattern.compile("topics?(name)?");
    private static final Pattern PARTITION = Pattern.compile("partitions?(id|index|no|nr|num|number)?");
    private static final Pattern OFFSET =
            Pattern.compile("(current|committed|new|target)?(offsets?|position)|committed");
    private static final Pattern NO_OFFSET = Pattern.compile(".*(lag|time|date|epoch|step|shift|count).*");

    /**
     * Returns empty if these cells are not a header that names a known column.
     *
     * @param mayBeProse whether only blanks separate the cells, as in a title
     * @throws IllegalArgumentException if they are a header, but leave open which column to read
     */
    static Optional<OffsetColumns> ofHeader(List<String> cells, boolean mayBeProse) {
        List<String> names = cells.stream()
                .map(cell -> cell.toLowerCase(Locale.ROOT).replaceAll("\\(.*\\)|[^\\p{L}\\d]", ""))
                .toList();
        List<Pattern> required = List.of(TOPIC, PARTITION, OFFSET);
        long known = required.stream()
                .filter(role -> names.stream().anyMatch(role.asMatchPredicate()))
                .count();
        boolean prose =
                mayBeProse && (known < 2 || names.stream().anyMatch(name -> name.matches("and|by|each|for|of|per")));
        if (prose || known == 0 || (known == 1 && names.size() != PLAIN.count)) {
            return Optional.empty();
        }
        int[] at = required.stream().mapToInt(role -> find(role, names, cells)).toArray();
        int group = find(GROUP, names, cells);
        if (known < required.size()) {
            guess(at, names, group);
            if (mayBeProse && !Arrays.equals(at, new int[] {0, 1, 2})) {
                throw new IllegalArgumentException(
                        "the line may be a title or a header, so remove it or name the columns topic, partition"
                                + " and offset");
            }
        }
        return Optional.of(new OffsetColumns(group, at[0], at[1], at[2], names.size()));
    }

    private static int find(Pattern role, List<String> names, List<String> cells) {
        int[] found = IntStream.range(0, names.size())
                .filter(i -> role.matcher(names.get(i)).matches())
                .toArray();
        if (found.length > 1) {
            throw new IllegalArgumentException(
                    "the columns '%s' and '%s' stand for the same thing, so remove or rename one"
                            .formatted(cells.get(found[0]), cells.get(found[1])));
        }
        return found.length == 0 ? -1 : found[0];
    }

    /** Infers the missing roles in a three-column header. One unknown column takes the missing role, and two must be in the default order. */
    private static void guess(int[] at, List<String> names, int group) {
        List<Integer> unknown = IntStream.range(0, names.size())
                .filter(i -> i != group && IntStream.of(at).noneMatch(taken -> taken == i))
                .boxed()
                .toList();
        for (int role = 0; role < at.length; role++) {
            if (at[role] < 0) {
                int column = unknown.size() == 1 ? unknown.get(0) : role;
                if (names.size() != PLAIN.count
                        || !unknown.contains(column)
                        || NO_OFFSET.matcher(names.get(column)).matches()) {
                    throw new IllegalArgumentException("the header has no column named "
                            + List.of("topic", "partition", "offset").get(role));
                }
                at[role] = column;
            }
        }
    }
}
