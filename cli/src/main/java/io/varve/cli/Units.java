// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.proto.Quantities;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Function;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Quantities as people read them, and the reading of those in options. Stateless. */
public final class Units {
    private static final String[] BINARY = {"B", "KiB", "MiB", "GiB", "TiB"};

    private Units() {}

    /** Writes {@code 17B}, {@code 1.2GiB}. */
    public static String humanBytes(double bytes) {
        int unit = 0;
        while (bytes >= 1024 && unit < BINARY.length - 1) {
            bytes /= 1024;
            unit++;
        }
        return unit == 0
                ? String.format(Locale.ROOT, "%.0fB", bytes)
                : String.format(Locale.ROOT, "%.1f%s", bytes, BINARY[unit]);
    }

    /** Writes {@code 1,000,000}. */
    public static String grouped(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** Writes {@code 1 partition}, {@code 1,200 partitions}. */
    public static String counted(long count, String noun) {
        return grouped(count) + " " + noun + (count == 1 ? "" : "s");
    }

    /** Writes {@code 0.42s}. */
    public static String seconds(double seconds) {
        return String.format(Locale.ROOT, seconds < 10 ? "%.2fs" : "%.1fs", seconds);
    }

    /** Writes {@code 80ms}, {@code 41s}, {@code 9m19s}, {@code 3d2h}: what a person wants to know of a span. */
    public static String span(long millis) {
        if (millis < 1_000) {
            return millis + "ms";
        }
        long seconds = millis / 1_000;
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3_600) {
            return twoParts(seconds / 60, "m", seconds % 60, "s");
        }
        return seconds < 86_400
                ? twoParts(seconds / 3_600, "h", seconds / 60 % 60, "m")
                : twoParts(seconds / 86_400, "d", seconds / 3_600 % 24, "h");
    }

    private static String twoParts(long large, String largeUnit, long small, String smallUnit) {
        return large + largeUnit + (small == 0 ? "" : small + smallUnit);
    }

    /** Reads a size of an option. */
    public static final class ByteSize implements ITypeConverter<Long> {
        @Override
        public Long convert(String value) {
            return read(value, Quantities::bytes);
        }
    }

    /** Reads a number of an option, in thousands. */
    public static final class Count implements ITypeConverter<Long> {
        @Override
        public Long convert(String value) {
            return read(value, Quantities::count);
        }
    }

    /** Reads a time of an option. */
    public static final class Time implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String value) {
            return read(value, Quantities::duration);
        }
    }

    /** Reads a time of an option as milliseconds. It needs its unit, and must be a whole number that fits. */
    public static final class Millis implements ITypeConverter<Long> {
        @Override
        public Long convert(String value) {
            read(value, Quantities::duration);
            return read(value, Quantities::millis);
        }
    }

    private static <T> T read(String value, Function<String, T> reading) {
        try {
            return reading.apply(value);
        } catch (NumberFormatException e) {
            throw new TypeConversionException(String.valueOf(e.getMessage()));
        }
    }

    /** Reads {@code 50MB} and {@code 50MB/s}; {@code none} is 0. Stateless. */
    public static final class PerSecond implements ITypeConverter<Long> {
        @Override
        public Long convert(String value) {
            return value.strip().equalsIgnoreCase("none")
                    ? 0
                    : new ByteSize().convert(value.strip().replaceFirst("(?i)/s$", ""));
        }
    }
}
