// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A partition of the source and its leader, as the source's metadata reported them.
 *
 * @param topicId null if the source has no topic ids. Only a fetch from Kafka 3.1 or later checks it; other requests name the topic.
 * @param leader a broker id, or {@link #NONE}
 * @param leaderEpoch {@link #NONE} if it is unknown, in which case the broker does not check it
 */
public record SourcePartition(String topic, @Nullable UUID topicId, int partition, int leader, int leaderEpoch) {
    public static final int NONE = -1;

    /** Returns the name that commands use, such as {@code orders:3}. */
    public String name() {
        return topic + ":" + partition;
    }
}
