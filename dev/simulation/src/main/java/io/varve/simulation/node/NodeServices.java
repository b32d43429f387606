// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.replication.port.Resignation;
import io.varve.simulation.check.WorldEvents;
import io.varve.storage.LogId;

/** What a replica finds in its process. */
interface NodeServices {
    int nodeId();

    NodeLoop loop();

    WorldEvents events();

    /** Whether anybody hears what it says: what a process had queued is still run after its end, to give back its memory. */
    boolean isAlive();

    /** Of consumers, that this node looks after. */
    NodeGroups groups();

    /** 0 while it is not registered. */
    long brokerEpoch();

    long appliedMetadataIndex();

    void resign(LogId id, Resignation resignation);

    /** The replica takes and gives nothing more until its process is started anew. */
    void replicaStopped(LogId id, String why);

    /** This copy is damaged, which the controller must hear. */
    void replicaDamaged(LogId id, String why);

    void holesFound(LogId id);
}
