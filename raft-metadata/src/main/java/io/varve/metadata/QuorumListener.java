// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

/**
 * Receives the events of one voter, one call at a time, in log order. It is called on the thread that applies the log,
 * so an implementation must only enqueue work. It must never block or wait for {@link MetadataQuorum#submit}.
 */
public interface QuorumListener extends MetadataListener {

    /**
     * Called once per term when this voter is the leader and {@link MetadataQuorum#image()} includes all entries of
     * earlier terms.
     */
    default void onLeaderReady(long term) {}

    /**
     * Called when this voter is no longer the leader. It may be called repeatedly, and without a preceding
     * {@link #onLeaderReady}.
     */
    default void onNotLeader() {}

    /** Called when the set of voters changes, and when the listener is added if the set is already known. */
    default void onVoters(VoterSet voters) {}

    /**
     * Called once when this voter has failed for good, for example because its log failed or its state diverged. The
     * process must stop; a restart may help.
     */
    default void onFatal(Throwable cause) {}
}
