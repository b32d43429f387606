// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * The cluster as seen by one of its nodes. <i>Immutable.</i>
 *
 * @param clusterId the cluster id, a UUID in Kafka's text format
 * @param controllerId the node id of the active controller, or 0 if there is none
 * @param metadataIndex the index in the metadata log that this description reflects
 * @param nodes the nodes of the cluster
 */
public record ClusterDescription(String clusterId, int controllerId, long metadataIndex, List<Node> nodes) {
    public ClusterDescription {
        nodes = List.copyOf(nodes);
    }
}
