// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.command.BrokerRef;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A sign of life. *Immutable.*
 *
 * @param appliedIndex the index of the metadata log that all partition loops and I/O of the node have applied
 * @param wantFence whether the node asks not to be unfenced yet
 * @param wantShutdown whether it is about to stop and asks that others lead what it leads (P42)
 * @param directoryFailed whether its data directory failed, so that nothing more may be written there (P36)
 * @param diskNearlyFull whether it is to get no more than it has
 * @param latencies empty until the node has measured for long enough
 * @param partitionLimitBytes the heap that partitions may take on the node; empty if it sets no limit
 */
public record BrokerHeartbeat(
        BrokerRef broker,
        long appliedIndex,
        boolean wantFence,
        boolean wantShutdown,
        boolean directoryFailed,
        boolean diskNearlyFull,
        Optional<LatencyReport> latencies,
        OptionalLong partitionLimitBytes) {
    public BrokerHeartbeat(
            BrokerRef broker,
            long appliedIndex,
            boolean wantFence,
            boolean wantShutdown,
            boolean directoryFailed,
            boolean diskNearlyFull) {
        this(
                broker,
                appliedIndex,
                wantFence,
                wantShutdown,
                directoryFailed,
                diskNearlyFull,
                Optional.empty(),
                OptionalLong.empty());
    }

    public BrokerHeartbeat(BrokerRef broker, long appliedIndex, boolean wantFence, boolean wantShutdown) {
        this(broker, appliedIndex, wantFence, wantShutdown, false, false);
    }

    public BrokerHeartbeat withMeasurements(boolean isNearlyFull, Optional<LatencyReport> measured) {
        return new BrokerHeartbeat(
                broker,
                appliedIndex,
                wantFence,
                wantShutdown,
                directoryFailed,
                isNearlyFull,
                measured,
                partitionLimitBytes);
    }

    public BrokerHeartbeat withPartitionLimit(OptionalLong bytes) {
        return new BrokerHeartbeat(
                broker, appliedIndex, wantFence, wantShutdown, directoryFailed, diskNearlyFull, latencies, bytes);
    }
}
