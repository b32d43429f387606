// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;

/** A change that a node must apply to one of its replicas. <i>Immutable.</i> */
public sealed interface RoleChange {

    ReplicaId replica();

    /**
     * Host the replica without leading it. This ends leadership of an earlier epoch and fails its pending requests
     * (P5).
     */
    record Hold(ReplicaId replica, PartitionImage state) implements RoleChange {}

    /** Lead in the state's leader epoch. If the replica already leads in that epoch, only the state changes. */
    record Lead(ReplicaId replica, PartitionImage state) implements RoleChange {}

    /** Delete the replica's files, because the metadata explicitly removed it. */
    record Delete(ReplicaId replica) implements RoleChange {}

    /**
     * Move the replica's files aside, because a full image does not list it. They are kept in case the image is wrong.
     */
    record SetAside(ReplicaId replica) implements RoleChange {}
}
