// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of a registered node. <i>Immutable.</i>
 *
 * @param controller true if the node is the active controller
 * @param voter true if the node is a voter of the metadata quorum
 * @param brokerEpoch the node epoch, which increases with every registration
 * @param directoryId the id of the node's storage directory, a UUID in Kafka's text format
 * @param disk the state of the storage directory's disk; empty if the node could not be reached
 */
public record NodeDescription(
        Node node,
        Status status,
        boolean controller,
        boolean voter,
        long brokerEpoch,
        String directoryId,
        Partitions partitions,
        Optional<Disk> disk) {

    /** The status of a node. */
    public enum Status {
        /** The node is registered and not fenced. */
        ALIVE,
        /** The controller receives no heartbeats from the node, or the node is still catching up with the metadata. */
        FENCED,
        /** The node is shutting down gracefully and no longer leads partitions. */
        SHUTTING_DOWN,
        /** The node's storage directory has failed. The node is fenced until it restarts. */
        DIRECTORY_OFFLINE,
        /** A value that this version of the client does not know. */
        UNKNOWN
    }

    /**
     * The partition counts of a node.
     *
     * @param led the number of partitions that the node leads
     * @param held the number of replicas that the node hosts, as leader or follower
     * @param inSync the number of those replicas that are in the ISR
     */
    public record Partitions(int led, int held, int inSync) {}

    /**
     * The state of a storage directory's disk, as reported by its node.
     *
     * @param freeBytes the free space available to the node; empty if the node could not determine it
     * @param softWatermarkBytes the free space below which producers are throttled
     * @param hardWatermarkBytes the free space below which writes are rejected
     * @param message an explanation if the status is not {@link DiskStatus#OK}; otherwise empty
     */
    public record Disk(
            String directory,
            DiskStatus status,
            OptionalLong freeBytes,
            long softWatermarkBytes,
            long hardWatermarkBytes,
            String message) {}

    /** Whether a disk accepts writes. */
    public enum DiskStatus {
        /** The disk accepts writes. */
        OK,
        /** Free space is below the soft watermark, and producers are throttled. */
        NEARLY_FULL,
        /** The disk has too little free space. Records are rejected; other operations continue. */
        FULL,
        /** A write has failed. The node does not use the directory until it restarts. */
        OFFLINE,
        /** A value that this version of the client does not know. */
        UNKNOWN
    }
}
