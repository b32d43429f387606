// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.ReplicaId;

/** The active controller's calls to other nodes. A result is always delivered later, never during the call. */
public interface BrokerPort {

    /** Tries once to connect to the node's peer port, and reports the result to {@link ControllerCore#onDialed}. */
    void dial(BrokerRef broker);

    /**
     * Asks the node for the state of its replica of a leaderless partition, and reports the response to
     * {@link ControllerCore#onReplicaReport}. A reachable node always responds. The controller repeats a call that gets
     * no response.
     */
    void askReplica(BrokerRef broker, ReplicaId replica);
}
