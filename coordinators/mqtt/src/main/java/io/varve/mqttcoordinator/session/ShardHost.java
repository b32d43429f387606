// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.coordinator.core.Entry;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.link.Cores;
import java.util.List;

/** What a shard needs of its node. */
public interface ShardHost {
    Cores cores();

    DataLogs logs();

    PayloadCache payloads();

    /** Returns the sum over all shards that are loaded on this node. */
    long nodeSum(NodeQuantity quantity);

    /** The shard has loaded. Returns its leader epoch. */
    int begun(Shard shard);

    void ended(Shard shard);

    /** Writes the entries in one batch, behind all earlier ones. If that fails, the shard is loaded again and the callback never runs. */
    void write(Shard shard, List<Entry> entries, Runnable committed);
}
