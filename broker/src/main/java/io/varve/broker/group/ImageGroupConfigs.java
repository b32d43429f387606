// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import com.google.common.collect.Maps;
import io.varve.group.GroupConfigs;
import io.varve.metadata.image.ConsumerGroupConfigs;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Gives the group coordinator the configs from this node's newest image. <i>Thread-safe.</i> */
record ImageGroupConfigs(Supplier<MetadataImage> image) implements GroupConfigs {
    /** A queue that sets one of these has the defaults of queues for the others. */
    private static final List<String> TIMING = List.of(
            GroupConfigCatalog.SESSION_TIMEOUT_MS,
            GroupConfigCatalog.HEARTBEAT_INTERVAL_MS,
            GroupConfigCatalog.ASSIGNMENT_INTERVAL_MS);

    @Override
    public boolean isQueue(String group) {
        return image.get().hasGroupConfig(group);
    }

    @Override
    public Map<String, String> of(String group) {
        MetadataImage now = image.get();
        GroupConfig queue = now.groupConfig(group);
        return TIMING.stream().anyMatch(queue.values()::containsKey)
                ? Maps.toMap(TIMING, queue::value)
                : ConsumerGroupConfigs.of(now, group);
    }
}
