// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.PartitionImage;
import java.util.List;
import java.util.Optional;

/** Warns of a partition that has fewer replicas than {@code min.insync.replicas}. It stays writable, with less durability (P25). */
public final class MinIsrWarning {
    private MinIsrWarning() {}

    /** Returns empty if {@code replicas}, which the partition has or is to get, are enough. */
    public static Optional<String> of(String topic, PartitionImage partition, List<Integer> replicas) {
        int count = replicas.size();
        if (count == 0 || count >= partition.minIsr()) {
            return Optional.empty();
        }
        return Optional.of("%s:%d %s %d %s although min.insync.replicas is %d, so acks=all waits for only %d"
                .formatted(
                        topic,
                        partition.partition(),
                        replicas.equals(partition.replicas()) ? "has" : "is left with",
                        count,
                        count == 1 ? "replica" : "replicas",
                        partition.minIsr(),
                        count));
    }
}
