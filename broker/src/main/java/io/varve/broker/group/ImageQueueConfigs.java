// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.group.QueueConfigs;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import java.util.Optional;
import java.util.function.Supplier;

/** Gives the group coordinator the configs of queues from this node's newest image. <i>Thread-safe.</i> */
record ImageQueueConfigs(Supplier<MetadataImage> image) implements QueueConfigs {

    @Override
    public boolean has(String group) {
        return image.get().hasGroupConfig(group);
    }

    @Override
    public Optional<Timing> timing(String group) {
        GroupConfig config = image.get().groupConfig(group);
        boolean isSet = config.values().containsKey(GroupConfigCatalog.SESSION_TIMEOUT_MS)
                || config.values().containsKey(GroupConfigCatalog.HEARTBEAT_INTERVAL_MS)
                || config.values().containsKey(GroupConfigCatalog.ASSIGNMENT_INTERVAL_MS);
        return isSet
                ? Optional.of(new Timing(
                        config.sessionTimeoutMillis(),
                        config.heartbeatIntervalMillis(),
                        config.assignmentIntervalMillis()))
                : Optional.empty();
    }
}
