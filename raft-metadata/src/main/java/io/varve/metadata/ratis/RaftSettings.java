// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The settings of one voter. <i>Immutable.</i>
 *
 * @param identity must match what its directory was formatted with
 * @param directory the Raft directory, formatted by {@link RaftDirectory#format}
 * @param bindHost where this voter listens for the others
 * @param bindPort 1 to 65535
 * @param initialVoters all voters of the first start, this one among them; ignored once there is a Raft log. For a single voter its own address
 * @param tls the TLS settings between voters; empty for plaintext
 */
public record RaftSettings(
        RaftIdentity identity,
        Path directory,
        String bindHost,
        int bindPort,
        List<Voter> initialVoters,
        Tuning tuning,
        Optional<RaftTls> tls) {

    public RaftSettings {
        initialVoters = List.copyOf(initialVoters);
    }

    /** A voter and its Raft address. */
    public record Voter(int nodeId, UUID directoryId, String host, int port) {}

    /**
     * @param electionTimeoutMin the minimum time without contact from the leader before a voter starts an election
     * @param snapshotInterval the maximum time between snapshots while the metadata changes
     * @param freeSpaceMinBytes the free disk space that the voter needs to start
     */
    public record Tuning(
            Duration electionTimeoutMin,
            Duration electionTimeoutMax,
            Duration snapshotInterval,
            int snapshotThresholdEntries,
            long freeSpaceMinBytes) {

        public static final Tuning DEFAULT =
                new Tuning(Duration.ofMillis(300), Duration.ofMillis(600), Duration.ofMinutes(10), 20_000, 16L << 20);

        /** An election also follows the crash of a leader, which needs no long timeout to be certain. */
        private static final int FACTOR_MAX = 10;

        /** Returns this tuning with the election timeouts multiplied by the factor, or by at most ten. */
        public Tuning scaled(double factor) {
            double bounded = Math.min(factor, FACTOR_MAX);
            return new Tuning(
                    Duration.ofMillis((long) (bounded * electionTimeoutMin.toMillis())),
                    Duration.ofMillis((long) (bounded * electionTimeoutMax.toMillis())),
                    snapshotInterval,
                    snapshotThresholdEntries,
                    freeSpaceMinBytes);
        }
    }
}
