// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import java.util.OptionalLong;

/** The registered nodes, as of one index of this node's metadata. <i>Immutable.</i> */
public interface NodeRegistry {
    /** Returns the metadata index that this registry reflects. */
    long metadataIndex();

    /** Returns a node's current node epoch, or empty if it is not registered. */
    OptionalLong brokerEpoch(int nodeId);

    /** Returns whether the node may be in an ISR: it is registered, unfenced and not shutting down (P19, P21). */
    boolean isEligible(int nodeId);

    /** Returns whether the controller has marked the node as slow (P51). */
    default boolean isSlow(int nodeId) {
        return false;
    }

    /** Returns whether the node's mark is that of a stall (P66). */
    default boolean isStalled(int nodeId) {
        return false;
    }

    /** Returns whether the cluster's feature level lets a leader send its arrival times (K13). */
    default boolean allowsArrivals() {
        return false;
    }

    /** Returns whether the cluster's feature level lets a node keep several links to another. */
    default boolean allowsSeveralLinks() {
        return false;
    }

    /** Returns whether the node is drained, and so is expected to stop soon (P54). */
    default boolean isDrained(int nodeId) {
        return false;
    }
}
