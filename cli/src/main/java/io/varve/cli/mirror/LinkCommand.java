// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** A subcommand of {@code varve mirror} that acts on one link. Confined to one thread. */
abstract class LinkCommand extends ReportCommand {
    @Parameters(paramLabel = "LINK", converter = Name.class, description = "The name of the link.")
    String link = "";

    AdminCalls connectAsSuperUser() {
        needs.superUser();
        return connect();
    }

    /** Returns the exit code of a command that inspects something. */
    static int exitCode(boolean isHealthy) {
        return (isHealthy ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
    }

    /** Reads a name or a pattern. An empty one, as from an unset shell variable, must not select everything. */
    static final class Name implements ITypeConverter<String> {
        @Override
        public String convert(String value) {
            if (value.isBlank()) {
                throw new TypeConversionException("the name is empty");
            }
            return value.strip();
        }
    }
}
