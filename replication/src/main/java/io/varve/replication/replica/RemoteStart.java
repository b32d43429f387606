// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.RemoteLog;
import io.varve.replication.Role;
import io.varve.replication.TierSettings;
import io.varve.replication.follower.Follower;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.EpochEntry;
import java.util.function.Consumer;

/**
 * The last step before a replica leads a tiered partition: it opens the remote log. After an unclean election it also waits for the claim, and
 * resets a log that lacks uploaded records (O5). The wait is no change of the log, so it delays no later role. <i>Confined to the partition loop.</i>
 */
final class RemoteStart {
    static final String WAITING = "after an unclean election, its leader must reach the object store before it starts";

    private final RoleState current;
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final Follower follower;
    private final Consumer<Runnable> events;
    private int openedEpoch;
    private int readyEpoch;

    /** @param events runs a completion as an event of the replica */
    RemoteStart(RoleState current, ReplicaLog log, ReplicaPort port, Follower follower, Consumer<Runnable> events) {
        this.current = current;
        this.log = log;
        this.port = port;
        this.follower = follower;
        this.events = events;
    }

    /**
     * Returns whether the starting leader may lead.
     *
     * @param isLogSettled whether nothing is staged and the log start offset is not moving
     */
    boolean advance(boolean isLogSettled) {
        PartitionState state = current.metadata;
        TierSettings tiering = current.settings.tiering();
        int epoch = current.leaderEpoch();
        if (openedEpoch == epoch) {
            return readyEpoch == epoch;
        }
        if (tiering == null || state == null || !isLogSettled) {
            return tiering == null;
        }
        openedEpoch = epoch;
        // O5: the leader that wrote a record in that epoch or a later one had taken this step.
        boolean reconciles = log.spansStore()
                && state.lastUncleanEpoch() > EpochEntry.epochAt(log.epochChain(), log.stagedEndOffset() - 1);
        port.openRemoteLog(state, tiering, reconciles, offset -> events.accept(() -> reconciled(epoch, offset)));
        if (!reconciles) {
            readyEpoch = epoch;
            return true;
        }
        current.problem = WAITING;
        return false;
    }

    private void reconciled(int epoch, long resetOffset) {
        if (current.role == Role.STARTING && current.leaderEpoch() == epoch) {
            current.problem = "";
            readyEpoch = epoch;
            if (resetOffset != RemoteLog.NO_RESET) {
                // O5: a due truncation comes before the leadership.
                follower.requestReset(resetOffset, port.takeRemoteProducers());
            }
        }
    }
}
