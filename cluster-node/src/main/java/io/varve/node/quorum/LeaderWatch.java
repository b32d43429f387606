// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.metadata.VoterSet;
import io.varve.node.config.VoterAddress;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reports a health warning when the metadata quorum has had no leader for longer than an election takes. Partitions with a live leader keep working,
 * but the metadata cannot change. <i>Confined to one thread.</i>
 */
public final class LeaderWatch implements Runnable {

    private static final Duration WARN_AFTER = Duration.ofSeconds(3);

    private final IntSupplier leader;
    private final Supplier<List<VoterAddress>> voters;
    private final NodeHealth health;
    private final String component;
    private final LongSupplier clockNanos;
    private long leaderSeenNanos;
    private boolean warned;

    /**
     * @param leader the node that leads, 0 for none
     * @param component the health component of the warning
     * @param clockNanos monotonic
     */
    public LeaderWatch(
            IntSupplier leader,
            Supplier<List<VoterAddress>> voters,
            NodeHealth health,
            String component,
            LongSupplier clockNanos) {
        this.leader = leader;
        this.voters = voters;
        this.health = health;
        this.component = component;
        this.clockNanos = clockNanos;
        this.leaderSeenNanos = clockNanos.getAsLong();
    }

    /** Checks for a leader. It must be called about once a second. */
    @Override
    public void run() {
        long now = clockNanos.getAsLong();
        if (leader.getAsInt() != 0) {
            leaderSeenNanos = now;
            if (warned) {
                health.clear(component);
                warned = false;
            }
            return;
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(now - leaderSeenNanos);
        if (seconds >= WARN_AFTER.toSeconds()) {
            warned = true;
            health.warn(
                    component,
                    HealthReason.QUORUM_UNAVAILABLE,
                    ("the metadata quorum has had no leader for %d s; %d of its voters %s must be running and able"
                                    + " to reach each other")
                            .formatted(
                                    seconds,
                                    VoterSet.majority(voters.get().size()),
                                    voters.get().stream()
                                            .map(VoterAddress::toString)
                                            .collect(Collectors.joining(", "))));
        }
    }
}
