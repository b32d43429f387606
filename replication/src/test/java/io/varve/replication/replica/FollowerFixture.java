// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import static io.varve.replication.replica.ReplicaRig.batch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Node 2 follows node 1 in epoch 1. */
abstract class FollowerFixture {
    final ReplicaRig rig = new ReplicaRig(2);

    @BeforeEach
    void follow() {
        rig.metadata(1, 1);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    /** Replicates three batches of two records in epoch 1, of which the first two are committed. Session 5 stays open. */
    void replicateThree() {
        rig.session(1, 1, 5, 0);
        rig.append(1, 1, 5, 0, 4, batch(0, 1, 2), batch(2, 1, 2), batch(4, 1, 2));
        rig.write();
        rig.ack();
        rig.said.clear();
    }
}
