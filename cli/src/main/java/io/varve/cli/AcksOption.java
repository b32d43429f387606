// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.client.Acks;
import picocli.CommandLine.ITypeConverter;

/** Reads {@code --acks} as Kafka spells it. Stateless. */
public final class AcksOption implements ITypeConverter<Acks> {
    @Override
    public Acks convert(String value) {
        try {
            return Acks.parse(value);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitStatus.USAGE,
                    "INVALID_REQUIRED_ACKS",
                    "--acks must be 0, 1 or all, not '" + value + "'",
                    "use all (the default) to wait for the in-sync replicas, 1 to wait for the leader only, or 0 not to wait");
        }
    }
}
