// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.proto.Quantities;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One config of topics or of groups. <i>Immutable.</i>
 *
 * @param name Kafka's, wherever Kafka has it
 * @param defaultValue the value while the config is not set; empty where it depends on the topic
 * @param meaning what the config does, in complete sentences
 */
public record TopicConfigKey(String name, Kind kind, String defaultValue, boolean fixedAtCreation, String meaning) {

    private static final int QUOTED_MAX = 100;

    /** The type of a config, which defines its valid values. */
    public sealed interface Kind {

        /** Describes the valid values for messages and documentation. */
        String allowed();
    }

    /** A whole number from {@code min} to {@code max}, both inclusive. */
    public record WholeNumber(long min, long max) implements Kind {
        @Override
        public String allowed() {
            return min + " to " + max;
        }
    }

    /** One of a few words. */
    public record OneOf(List<String> words) implements Kind {
        public OneOf {
            words = List.copyOf(words);
        }

        @Override
        public String allowed() {
            return String.join(", ", words);
        }
    }

    /** Any of a few words, separated by commas; the list may be empty. */
    public record WordList(List<String> words) implements Kind {
        public WordList {
            words = List.copyOf(words);
        }

        @Override
        public String allowed() {
            return "a list of " + String.join(", ", words);
        }
    }

    /** Replicas as Kafka's replication throttle names them. */
    public record ReplicaList() implements Kind {
        private static final int LENGTH_MAX = Short.MAX_VALUE; // Kafka's protocol carries no longer string.
        private static final Pattern REPLICA = Pattern.compile("[0-9]+:[0-9]+");

        @Override
        public String allowed() {
            return "* or a list of PARTITION:NODE, up to " + LENGTH_MAX + " characters";
        }

        private static boolean accepts(String value) {
            return value.equals("*")
                    || (value.length() <= LENGTH_MAX && items(value).stream().allMatch(REPLICA.asMatchPredicate()));
        }
    }

    /** Text that a predicate accepts. */
    public record Text(String allowed, Predicate<String> accepts) implements Kind {}

    /** A number from 0 to 1. */
    public record Ratio() implements Kind {
        @Override
        public String allowed() {
            return "0 to 1";
        }
    }

    /** Returns the unit that the config's name implies, or an empty string if it has none. */
    public String unit() {
        return name.endsWith(".ms") ? "ms" : name.endsWith(".bytes") ? "bytes" : "";
    }

    public boolean isList() {
        return kind instanceof WordList || kind instanceof ReplicaList;
    }

    /** Returns the items of a list, without the spaces around them. */
    public static List<String> items(String list) {
        return list.isBlank()
                ? List.of()
                : Arrays.stream(list.split(",", -1)).map(String::strip).toList();
    }

    /**
     * Returns the value as it is stored: a size or a time as a plain number, a list without spaces and duplicates, a word in its own letter case. An
     * invalid value remains invalid.
     */
    public String plain(String value) {
        if (isList()) {
            return items(value).stream().map(this::word).distinct().collect(Collectors.joining(","));
        }
        if (unit().isEmpty()) {
            return word(value.strip());
        }
        try {
            return Long.toString(quantity(value));
        } catch (NumberFormatException e) {
            return value.strip();
        }
    }

    private String word(String text) {
        List<String> words =
                kind instanceof OneOf one ? one.words() : kind instanceof WordList list ? list.words() : List.of();
        return words.stream().filter(text::equalsIgnoreCase).findFirst().orElse(text);
    }

    private long quantity(String value) {
        return unit().equals("ms") ? Quantities.millis(value) : Quantities.bytes(value);
    }

    /** Returns what is wrong with this value, as a sentence; empty if nothing is. */
    public Optional<String> problem(String value) {
        if (kind instanceof OneOf oneOf) {
            return oneOf.words().contains(value)
                    ? Optional.empty()
                    : Optional.of(name + " = \"" + value + "\" is not one of: " + oneOf.allowed());
        }
        if (kind instanceof Text text) {
            return text.accepts().test(value)
                    ? Optional.empty()
                    : Optional.of(name + " = \"" + shortened(value) + "\" is not " + text.allowed());
        }
        if (isList()) {
            boolean isValid =
                    kind instanceof WordList list ? list.words().containsAll(items(value)) : ReplicaList.accepts(value);
            return isValid
                    ? Optional.empty()
                    : Optional.of(name + " = \"" + shortened(value) + "\" is not " + kind.allowed());
        }
        return kind instanceof WholeNumber range ? wholeNumberProblem(range, value) : ratioProblem(value);
    }

    private static String shortened(String value) {
        return value.length() > QUOTED_MAX ? value.substring(0, QUOTED_MAX) + "..." : value;
    }

    private Optional<String> ratioProblem(String value) {
        try {
            double number = Double.parseDouble(value);
            return number >= 0 && number <= 1
                    ? Optional.empty()
                    : Optional.of(name + " = " + value + " is out of range: " + kind.allowed());
        } catch (NumberFormatException e) {
            return Optional.of(name + " = \"" + value + "\" is not a number");
        }
    }

    private Optional<String> wholeNumberProblem(WholeNumber range, String value) {
        try {
            long number = Long.parseLong(value);
            return range.min() <= number && number <= range.max()
                    ? Optional.empty()
                    : Optional.of(name + " = " + number + " is out of range: " + range.allowed());
        } catch (NumberFormatException e) {
            return Optional.of(name + " = " + notANumber(value));
        }
    }

    /** Describes an invalid number. A quantity with a unit is invalid too, because all voters must agree, including those that parse no units. */
    private String notANumber(String value) {
        try {
            if (!unit().isEmpty()) {
                quantity(value);
            }
            return "\"" + value + "\" is not a whole number";
        } catch (NumberFormatException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
