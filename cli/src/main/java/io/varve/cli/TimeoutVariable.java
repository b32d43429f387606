// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** {@code VARVE_TIMEOUT}: how long commands wait on a machine or in a network that is slower than most. Stateless. */
public final class TimeoutVariable {
    private static final String VARIABLE = "VARVE_TIMEOUT";

    private TimeoutVariable() {}

    /** What an option says, else the variable, but then not less than what a command takes that does more than ask. */
    public static Duration orAtLeast(Duration least, @Nullable Duration option, Console console) {
        return option != null
                ? option
                : ofEnvironment(console)
                        .filter(time -> time.compareTo(least) > 0)
                        .orElse(least);
    }

    /** Empty if nothing was said. */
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
