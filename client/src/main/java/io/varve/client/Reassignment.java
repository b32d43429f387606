// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.OptionalLong;

/**
 * A partition reassignment in progress. <i>Immutable.</i>
 *
 * @param from the node ids of the original replicas, with the preferred leader first
 * @param to the node ids of the target replicas, with the preferred leader first
 * @param leader the node id of the current leader, or 0 if there is none
 * @param targets the replicas that are being added
 * @param bytesPerSecond the throttle; empty if there is none
 * @param waitsFor a phrase that describes what the reassignment is waiting for
 */
public record Reassignment(
        TopicPartition partition,
        List<Integer> from,
        List<Integer> to,
        int leader,
        List<Target> targets,
        OptionalLong bytesPerSecond,
        String waitsFor) {
    public Reassignment {
        from = List.copyOf(from);
        to = List.copyOf(to);
        targets = List.copyOf(targets);
    }

    /**
     * The progress of a replica that is being added.
     *
     * @param inSync true if the replica has caught up and joined the ISR
     * @param totalBytes the size of the leader's log; empty if the leader could not be reached
     * @param leftBytes the number of bytes that remain to be copied; empty if unknown
     * @param bytesPerSecond the recent copy rate; empty if unknown
     */
    public record Target(
            int nodeId, boolean inSync, OptionalLong totalBytes, OptionalLong leftBytes, OptionalLong bytesPerSecond) {}
}
