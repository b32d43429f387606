// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.protocol.NodeRegistry;

/** A node, and all nodes as it sees them: every one is registered under broker epoch 1. */
final class TestNode implements NodeFacts {
    static final NodeRegistry REGISTRY = new TestRegistry(1, node -> 1);

    ProducerMemory producerMemory = ProducerMemory.unbounded();

    @Override
    public ProducerMemory producerMemory() {
        return producerMemory;
    }

    @Override
    public long brokerEpoch() {
        return 1;
    }

    @Override
    public long metadataIndex() {
        return 1;
    }

    @Override
    public long nextSession() {
        throw new UnsupportedOperationException("a node without peers");
    }
}
