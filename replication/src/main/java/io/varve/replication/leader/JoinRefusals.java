// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.NodeRegistry;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The followers that the controller has rejected for the ISR (P20). Such a follower is not proposed again until its node has registered
 * again or was fenced or unfenced, a new session is open, or an exponential backoff has passed. <i>Confined to the partition loop.</i>
 */
final class JoinRefusals {
    private static final long MIN_BACKOFF_NANOS = 500_000_000L;
    private static final int MAX_DOUBLINGS = 4;

    private static final class Refusal {
        final long brokerEpoch;
        final boolean wasEligible;
        long session;
        long untilNanos;
        int count;

        Refusal(long brokerEpoch, boolean wasEligible) {
            this.brokerEpoch = brokerEpoch;
            this.wasEligible = wasEligible;
        }
    }

    // Allocated on first use, because most partitions need none.
    private Map<Integer, Refusal> byNode = Collections.emptyMap();

    void add(FollowerSession follower, NodeRegistry members, long nowNanos) {
        if (byNode.isEmpty()) {
            byNode = new TreeMap<>();
        }
        Refusal refusal = byNode.computeIfAbsent(
                follower.node, node -> new Refusal(follower.targetBrokerEpoch(), members.isEligible(follower.node)));
        refusal.session = follower.session();
        refusal.untilNanos = nowNanos + (MIN_BACKOFF_NANOS << Math.min(refusal.count, MAX_DOUBLINGS));
        refusal.count++;
    }

    void membersChanged(NodeRegistry members) {
        byNode.entrySet().removeIf(entry -> {
            OptionalLong registered = members.brokerEpoch(entry.getKey());
            return registered.isEmpty()
                    || registered.getAsLong() != entry.getValue().brokerEpoch
                    || members.isEligible(entry.getKey()) != entry.getValue().wasEligible;
        });
    }

    void forget(int node) {
        byNode.remove(node);
    }

    boolean blocks(FollowerSession follower, long nowNanos) {
        @Nullable Refusal refusal = byNode.get(follower.node);
        return refusal != null && refusal.session == follower.session() && nowNanos - refusal.untilNanos < 0;
    }
}
