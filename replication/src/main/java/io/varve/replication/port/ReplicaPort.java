// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.InvariantException;
import io.varve.replication.TierSettings;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A replica's interface to its node. It is called on the replica's loop. An implementation only enqueues, and never
 * calls back into the replica.
 */
public interface ReplicaPort {
    /** Returns the node epoch of this process, or 0 before it has registered. */
    long brokerEpoch();

    /**
     * Returns the metadata index that every replica on this node has applied. This replica may have seen a newer one.
     */
    long metadataIndex();

    /**
     * Returns a session number of at least 1, which is higher than any returned before to a replica of this process.
     */
    long nextSession();

    /** Returns the time nearest to a producer's timestamp that could be the right one, given that the turn began at {@code nowMillis} (K8). */
    default long nearestMillis(long timestampMillis, long nowMillis) {
        return nowMillis;
    }

    /** Returns the budgets and counters that all leaders of this node share. */
    NodePush push();

    /** Asks for {@code Replica.endOfTurn}, because a session that waited for credit may send (P58). It is called on any thread. */
    default void creditGranted() {}

    /**
     * Sends a message to a follower, and takes ownership of the chunks of an append. The message is silently dropped if
     * the stream no longer carries its session.
     */
    void send(int node, PeerStream stream, ReplicaMessage.ToFollower message);

    /**
     * Proposes an ISR change to the controller. The result, if one arrives, goes to {@code Replica.onProposalAnswered}.
     */
    void propose(InSyncProposal proposal);

    /**
     * Signals that another node knows {@code leaderEpoch}, or newer metadata for it, and this node does not yet (P2).
     */
    void metadataWanted(int leaderEpoch);

    /**
     * Reports that all records below {@code highWatermark} are committed. Called once per advance, on leaders and
     * followers.
     */
    void highWatermarkMoved(long highWatermark);

    /**
     * Sends a resignation to the controller. The replica repeats it every second until the metadata reflects it. It
     * takes effect only once per epoch.
     */
    void resign(Resignation resignation);

    /**
     * Reports, once, that the replica has stopped because an invariant was violated or its log is damaged. For damage,
     * the cause is a {@link io.varve.replication.DamageException}, which the node must report to the controller.
     */
    void failed(InvariantException cause);

    /**
     * Runs a task on the replica's loop, followed by {@code Replica.endOfTurn}. Unlike the other methods, it is called on any thread. The default
     * suits a replica that lives on its caller's only thread.
     */
    default void post(Runnable task) {
        task.run();
    }

    /** Returns whether consumers were sent to this follower, which then needs every new high watermark at once (P56). */
    default boolean hasConsumers(int node) {
        return false;
    }

    /**
     * Opens the remote log of a tiered partition that this replica is about to lead. The node closes it when the epoch ends.
     *
     * @param onReconciled if {@code reconciles} is set, gets the result of {@link io.varve.replication.RemoteLog#reconcile} in a later event (O5)
     */
    default void openRemoteLog(
            PartitionState state, TierSettings tiering, boolean reconciles, LongConsumer onReconciled) {
        throw new InvariantException("this node cannot lead tiered partitions");
    }

    /** See {@link io.varve.replication.RemoteLog#takeProducers}. */
    default @Nullable ByteBuffer takeRemoteProducers() {
        return null;
    }

    /** Reports that the role or the epoch in {@code Replica.status()} has changed. */
    void roleChanged(ReplicaStatus now);
}
