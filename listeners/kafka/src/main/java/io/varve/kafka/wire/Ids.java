// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** Converts between Java's {@link UUID} and Kafka's {@link Uuid}. */
public final class Ids {
    private Ids() {}

    public static Uuid kafka(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    public static UUID ours(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }
}
