// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.proto.Quantities;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * One setting: its name, how it is read, and what the operator should know about it.
 *
 * @param parser turns the text into a value, or throws IllegalArgumentException with the end of a sentence that
 *     begins with the name ("must be ...")
 * @param fallback the default value; for a required setting, the value used while the remaining errors are collected
 * @param unit of the value; empty for none
 * @param range what is allowed
 * @param description what the setting does and when to change it, in sentences
 * @param defaultNote describes a default that depends on the machine or on other settings; empty if the default is fixed
 */
public record SettingKey<T>(
        String name,
        Function<String, T> parser,
        T fallback,
        boolean required,
        String unit,
        String range,
        String description,
        String defaultNote) {

    /** The usual upper limit of an interval, which is one week. */
    public static final int MAX_MS = 7 * 24 * 3600 * 1000;

    public SettingKey(
            String name,
            Function<String, T> parser,
            T fallback,
            boolean required,
            String unit,
            String range,
            String description) {
        this(name, parser, fallback, required, unit, range, description, "");
    }

    public static SettingKey<Integer> whole(
            String name, int fallback, int min, int max, String unit, String description) {
        return new SettingKey<>(
                name,
                t -> Math.toIntExact(number(t, min, max)),
                fallback,
                false,
                unit,
                min + " to " + max,
                description);
    }

    public static SettingKey<Boolean> flag(String name, boolean fallback, String description) {
        return new SettingKey<>(name, SettingKey::isTrue, fallback, false, "", "true, false", description);
    }

    /** Reads a boolean in any of the spellings that YAML has for it. */
    static boolean isTrue(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "on", "yes" -> true;
            case "false", "off", "no" -> false;
            default -> throw new IllegalArgumentException("must be true or false, but is '" + text + "'");
        };
    }

    public static SettingKey<Integer> millis(String name, int fallback, int min, int max, String description) {
        return new SettingKey<>(
                name,
                t -> Math.toIntExact(quantity(t, Quantities::millis, min, max)),
                fallback,
                false,
                "ms",
                min + " to " + max,
                description);
    }

    /** A duration that is written and returned in milliseconds, like all others, for a protocol that counts seconds. */
    public static SettingKey<Long> seconds(String name, long fallbackSeconds, long maxSeconds, String description) {
        Function<String, Long> parser = text -> {
            long millis = quantity(text, Quantities::millis, 0, maxSeconds * 1000);
            if (millis % 1000 != 0) {
                throw new IllegalArgumentException("must be whole seconds, as in 60s, but is " + millis + " ms");
            }
            return millis;
        };
        return new SettingKey<>(
                name, parser, fallbackSeconds * 1000, false, "ms", "0 to " + maxSeconds * 1000, description);
    }

    public static SettingKey<Long> bytes(String name, long fallback, long min, long max, String description) {
        return new SettingKey<>(
                name,
                t -> quantity(t, Quantities::bytes, min, max),
                fallback,
                false,
                "bytes",
                min + " to " + max,
                description);
    }

    public static SettingKey<HostPort> address(String name, HostPort fallback, String description) {
        return new SettingKey<>(name, HostPort::parse, fallback, false, "HOST:PORT", "port 0 to 65535", description);
    }

    public static <E extends Enum<E>> SettingKey<E> choice(String name, E fallback, Class<E> type, String description) {
        String all = Arrays.stream(type.getEnumConstants()).map(Enum::name).collect(Collectors.joining(", "));
        return new SettingKey<>(
                name,
                t -> {
                    for (E e : type.getEnumConstants()) {
                        if (e.name().equalsIgnoreCase(t.strip())) {
                            return e;
                        }
                    }
                    throw new IllegalArgumentException("must be one of " + all + ", but is '" + t + "'");
                },
                fallback,
                false,
                "",
                all,
                description);
    }

    public static SettingKey<String> file(String name, String description) {
        return new SettingKey<>(name, String::strip, "", false, "path", "a file", description);
    }

    public static SettingKey<String> directory(String name, String description) {
        return new SettingKey<>(name, String::strip, "", false, "path", "a directory", description);
    }

    /** Returns a copy with another default, for a setting whose default depends on other settings. */
    public SettingKey<T> orElse(T other) {
        return new SettingKey<>(name, parser, other, required, unit, range, description, defaultNote);
    }

    public SettingKey<T> withDefaultNote(String note) {
        return new SettingKey<>(name, parser, fallback, required, unit, range, description, note);
    }

    SettingKey<T> asRequired() {
        return new SettingKey<>(name, parser, fallback, true, unit, range, description, defaultNote);
    }

    private static long number(String text, long min, long max) {
        long value;
        try {
            value = Long.parseLong(text.strip().replace("_", ""));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "must be a whole number from %d to %d, but is '%s'".formatted(min, max, text));
        }
        return inRange(value, min, max, text);
    }

    /** Parses a number with an optional unit. */
    private static long quantity(String text, ToLongFunction<String> reading, long min, long max) {
        if (text.strip().matches("[+-]?[\\d_]+")) {
            return number(text, min, max);
        }
        try {
            return inRange(reading.applyAsLong(text), min, max, text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("= " + e.getMessage());
        }
    }

    private static long inRange(long value, long min, long max, String text) {
        if (value < min || value > max) {
            throw new IllegalArgumentException("must be from %d to %d, but is %s".formatted(min, max, text.strip()));
        }
        return value;
    }
}
