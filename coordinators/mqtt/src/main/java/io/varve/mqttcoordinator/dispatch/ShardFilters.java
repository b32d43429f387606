// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.route.FilterTrie;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.FilterChange;
import io.varve.proto.internal.v1.ReadMessages;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's copy of the filters of all shards. They share one trie, so a record is matched once for all of them. The dispatchers of all loops use this
 * one copy, and call its methods within its {@link #lock}.
 */
public final class ShardFilters {
    /** The heap for each level of a filter in the trie. */
    private static final int LEVEL_BYTES = 90;

    private static final class Registration {
        final PeerProcess origin;
        final long id;
        long sequence;
        int filters;
        long chargedBytes;

        Registration(PeerProcess origin, long id) {
            this.origin = origin;
            this.id = id;
        }
    }

    private final Map<Integer, Registration> registrations = new HashMap<>();
    private final FilterTrie<Integer> shards = new FilterTrie<>();
    private final int nodeId;
    private final StateMemory.Account account;
    final FilterLock lock;
    private long version;

    public ShardFilters(int nodeId, StateMemory pool, FilterLock lock) {
        this.nodeId = nodeId;
        this.account = pool.open(StateShare.MQTT, "filters of other nodes");
        this.lock = lock;
    }

    /** Applies a change unless an earlier one was lost. The shard's next read then finds the registration outdated (M7). */
    void change(PeerProcess origin, FilterChange change) {
        int shard = change.getShard();
        if (change.getSequence() == 1) {
            if (hasFilters(shard)) {
                shards.removeAll(shard);
            }
            Registration replaced = registrations.put(shard, new Registration(origin, change.getRegistration()));
            if (replaced != null) {
                account.add(-replaced.chargedBytes);
            }
        }
        Registration known = registration(shard, origin, change.getRegistration());
        if (known != null && change.getSequence() == known.sequence + 1) {
            version++;
            known.sequence++;
            known.filters += change.getAddedCount() - change.getRemovedCount();
            change.getRemovedList().forEach(filter -> shards.remove(filter, shard));
            change.getAddedList().forEach(filter -> shards.add(filter, shard));
            if (origin.nodeId() != nodeId) { // A shard of this node has charged its filters.
                long bytes = heapBytes(change.getAddedList()) - heapBytes(change.getRemovedList());
                known.chargedBytes += bytes;
                account.add(bytes);
            }
        }
    }

    private static long heapBytes(List<String> filters) {
        return filters.stream()
                .mapToLong(filter -> LEVEL_BYTES * MqttFilters.levels(filter).length + filter.length())
                .sum();
    }

    /** M7: returns whether the copy has every change that the read depends on. */
    boolean isCurrent(int shard, PeerProcess origin, ReadMessages read) {
        Registration known = registration(shard, origin, read.getRegistration());
        return known != null && known.sequence >= read.getRegistrationSequence();
    }

    private @Nullable Registration registration(int shard, PeerProcess origin, long id) {
        Registration known = registrations.get(shard);
        return known != null && known.id == id && known.origin.equals(origin) ? known : null;
    }

    boolean hasFilters(int shard) {
        Registration known = registrations.get(shard);
        return known != null && known.filters > 0;
    }

    boolean matches(int shard, Page.Item item) {
        if (item.filtersVersion != version) {
            item.filtersVersion = version;
            item.shards = shards.match(item.name);
        }
        return item.shards.contains(shard);
    }
}
