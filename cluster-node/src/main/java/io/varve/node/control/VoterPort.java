// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.command.MetadataCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Sends requests to individual voters, any of which may be the active controller. <i>Thread-safe.</i> The futures never
 * complete exceptionally: a failure is a {@link VoterAnswer}.
 */
public interface VoterPort {

    /** Returns the voters' node ids in the order in which to try them. This node comes first if it is a voter. */
    List<Integer> voters();

    /** Returns whether this node is the active controller. May be out of date the moment it is read. */
    boolean isActiveHere();

    /** Sends the command once, without retries. This node's metadata image may still be behind the index in the reply. */
    CompletableFuture<VoterAnswer<ApplyReply>> execute(int voter, MetadataCommand command);

    /** Sends a heartbeat on the stream to this voter, and opens the stream if necessary. */
    CompletableFuture<VoterAnswer<HeartbeatReply>> heartbeat(int voter, BrokerHeartbeat heartbeat);

    /** Registers a listener that is called, on any thread, when {@link #voters} changes. */
    default void onChanged(Consumer<List<Integer>> listener) {}

    /** Registers a listener that is called, on an event loop, with the id of a voter whose heartbeat stream has failed. */
    void onBroken(IntConsumer listener);
}
