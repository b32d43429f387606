// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.records.Position;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a time in the past: a duration before now, or a date as {@code --from} takes it. Stateless. */
public final class SinceOption implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String value) {
        Instant now = Instant.now();
        Instant since = Position.parseTime(value, now)
                .or(() -> Position.parseTime("-" + value.strip(), now))
                .orElseThrow(() -> new TypeConversionException(
                        "'" + value + "' is not a time: write 1h for an hour ago, 2026-01-31T12:00:00Z or 2026-01-31"));
        // A redrive would skip every dead letter, and later ones would not return to them.
        if (since.isAfter(now)) {
            throw new TypeConversionException("'" + value + "' is in the future, because it is now "
                    + now.truncatedTo(ChronoUnit.SECONDS) + ": a time without a zone is UTC");
        }
        return since.isBefore(Instant.EPOCH) ? Instant.EPOCH : since;
    }
}
