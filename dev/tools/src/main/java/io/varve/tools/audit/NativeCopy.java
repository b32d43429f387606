// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;

/**
 * Copies the input with the Java client's {@code transform}: {@code NativeCopy BOOTSTRAP}. Each instance has its own
 * transactional id, so the open transaction of a killed instance ends by its timeout.
 */
public final class NativeCopy {
    public static void main(String[] args) {
        try (VarveClient client = VarveClient.builder().bootstrap(args[0]).build();
                Subscription copy = client.consumer(Serde.string(), Serde.string())
                        .group("copy")
                        .startFrom(Start.EARLIEST)
                        .transform(
                                "input",
                                client.producer(Serde.string(), Serde.string()),
                                (input, out) -> out.send(ProducerRecord.of("output", input.key(), input.value())))) {
            copy.ended().join();
        }
    }
}
