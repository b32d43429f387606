// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Isolation;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads an isolation level in any letter case, with any separator, and with or without the word "read". Stateless. */
public final class IsolationOption implements ITypeConverter<Isolation> {
    @Override
    public Isolation convert(String value) {
        return switch (value.toLowerCase(Locale.ROOT).replaceAll("[-_\\s]", "").replaceFirst("^read", "")) {
            case "committed" -> Isolation.READ_COMMITTED;
            case "uncommitted" -> Isolation.READ_UNCOMMITTED;
            default ->
                throw new TypeConversionException(
                        "'" + value + "' is not an isolation level: write read_committed or read_uncommitted");
        };
    }
}
