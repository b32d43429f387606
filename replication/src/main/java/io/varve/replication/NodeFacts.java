// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerMemory;

/** The state of a node that its partitions need. <i>Thread-safe</i>; no method blocks. */
public interface NodeFacts {
    /** Returns the node epoch of this process, or 0 before it has registered. */
    long brokerEpoch();

    /** Returns the metadata index that every replica on this node has applied. */
    long metadataIndex();

    /** Returns a session number that is higher than all earlier ones in this process. */
    long nextSession();

    /** Returns the memory that the producer state of all replicas shares. By default, each replica has its own, without a bound. */
    default ProducerMemory producerMemory() {
        return ProducerMemory.unbounded();
    }

    /** Returns the opener of the remote logs. It is called only for a tiered partition. */
    default RemoteLog.Opener remoteLogs() {
        throw new IllegalStateException("this node cannot lead tiered partitions");
    }
}
