// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One broker's view of the source, which can be older than an earlier answer of another broker. Compare leader epochs.
 *
 * @param topics by name, sorted. A topic that was asked for by name fails as {@code UNKNOWN_TOPIC} or {@code NOT_AUTHORIZED} if it is not visible.
 */
public record SourceMetadata(String clusterId, List<Broker> brokers, Map<String, Answer<Topic>> topics) {
    /** A live broker, with the address that it advertises. */
    public record Broker(int id, String host, int port) {
        public String address() {
            return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        }
    }

    /**
     * @param id null if the source has no topic ids
     * @param partitions all of them, with partition N at index N
     */
    public record Topic(String name, @Nullable UUID id, List<SourcePartition> partitions) {}
}
