// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.replication.NodeFacts;

/** A node of which nothing matters but its broker epoch, 0 for none. */
public record RegisteredAs(long brokerEpoch) implements NodeFacts {

    @Override
    public long metadataIndex() {
        return 0;
    }

    @Override
    public long nextSession() {
        return 0;
    }
}
