// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.NodeConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the node's own loggers follow the cluster config {@code log.level}, and the node's setting while that is not set. <i>Thread-safe.</i> */
public final class LiveLogLevel {

    private static final Logger LOG = LoggerFactory.getLogger(LiveLogLevel.class);

    private final NodeConfig node;
    private String level; // guarded by this

    public LiveLogLevel(NodeConfig node) {
        this.node = node;
        this.level = node.logging().level().name();
    }

    public synchronized void follow(MetadataImage image) {
        String wanted = ClusterConfigs.of(image)
                .value(node.identity().id(), ClusterConfigCatalog.LOG_LEVEL)
                .orElse(node.logging().level().name());
        if (!wanted.equals(level) && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            var own = context.getLogger("io.varve");
            own.setLevel(Level.INFO); // The change is logged whatever the two levels are.
            LOG.info("the log level changes from {} to {}", level, wanted);
            own.setLevel(Level.toLevel(wanted));
            level = wanted;
        }
    }
}
