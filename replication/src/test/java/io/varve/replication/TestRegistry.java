// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.protocol.NodeRegistry;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;

/** Nodes that are all eligible, each under the broker epoch that the function gives for it. */
public record TestRegistry(long metadataIndex, IntToLongFunction brokerEpochs) implements NodeRegistry {
    @Override
    public OptionalLong brokerEpoch(int nodeId) {
        return OptionalLong.of(brokerEpochs.applyAsLong(nodeId));
    }

    @Override
    public boolean isEligible(int nodeId) {
        return true;
    }
}
