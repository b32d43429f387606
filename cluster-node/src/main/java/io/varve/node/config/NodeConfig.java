// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.mqtt.MqttSettings;
import io.varve.group.GroupSettings;

/** The whole configuration; each component is handed its part only. <i>Immutable.</i> */
public record NodeConfig(
        IdentityConfig identity,
        StorageConfig storage,
        NetworkConfig network,
        ThreadsConfig threads,
        MemoryConfig memory,
        DiskConfig disk,
        TimersConfig timers,
        ClusterConfig cluster) {

    /** Which nodes keep the cluster's metadata. */
    public QuorumConfig quorum() {
        return cluster.quorum();
    }

    public MqttSettings mqtt() {
        return cluster.mqtt();
    }

    public GroupSettings groups() {
        return cluster.groups();
    }
}
