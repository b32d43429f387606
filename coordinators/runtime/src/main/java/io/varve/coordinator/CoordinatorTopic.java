// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

/**
 * The compacted internal topic that stores a coordinator's state. Each partition is one shard. *Immutable.*
 *
 * @param shards the partition count, which never changes because a key's shard is computed from it
 * @param keyType what a key identifies, for messages: "group", for example
 */
public record CoordinatorTopic(String name, int shards, String keyType) {
    /** Returns the shard that stores this key, computed as Kafka does. */
    public int shardOf(String key) {
        int hash = key.hashCode();
        return (hash == Integer.MIN_VALUE ? 0 : Math.abs(hash)) % shards;
    }

    public String partitionName(int shard) {
        return name + "-" + shard;
    }
}
