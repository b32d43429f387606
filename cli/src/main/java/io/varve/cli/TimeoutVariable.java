// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** Reads {@code VARVE_TIMEOUT}, the default timeout of commands. Stateless. */
public final class TimeoutVariable {
    private static final String VARIABLE = "VARVE_TIMEOUT";

    private TimeoutVariable() {}

    /** Returns the option if it is set, and otherwise the longer of the variable and {@code least}. */
    public static Duration orAtLeast(Duration least, @Nullable Duration option, Console console) {
        return option != null
                ? option
                : ofEnvironment(console)
                        .filter(time -> time.compareTo(least) > 0)
                        .orElse(least);
    }

    /** Returns empty if the variable is not set. */
    public static Optional<Duration> ofEnvironment(Console console) {
        return console.variable(VARIABLE).map(text -> {
            try {
                return new Units.Time().convert(text);
            } catch (TypeConversionException e) {
                throw CommandFailure.usage(
                        VARIABLE + " is not a valid duration: " + e.getMessage(),
                        "set it to a value such as " + VARIABLE + "=2m");
            }
        });
    }
}
