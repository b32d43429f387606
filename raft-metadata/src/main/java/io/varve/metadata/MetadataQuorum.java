// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.progress.Backlog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One voter of the metadata quorum, which replicates the metadata log. <i>Thread-safe.</i> */
public interface MetadataQuorum extends MetadataSource, AutoCloseable {

    /**
     * Appends a command to the metadata log. The future completes with the state machine's reply once this voter has
     * applied the command, even if the reply is a refusal.
     *
     * <p>The future fails with a {@link MetadataRejection} if this voter did not apply the command. The reason is
     * {@code NOT_CONTROLLER} with outcome NOT_APPLIED if this voter is not the leader, {@code NOT_CONTROLLER} with
     * outcome INDETERMINATE if it lost the leadership while the command was in flight, and
     * {@code THROTTLING_QUOTA_EXCEEDED} if too many commands are in flight.
     *
     * <p>Never wait for the future in a {@link QuorumListener}, which runs on the thread that completes it.
     */
    CompletableFuture<ApplyReply> submit(MetadataCommand command);

    /** Returns the newest image that this voter has applied. */
    @Override
    MetadataImage image();

    /**
     * Adds a listener. Before this method returns, the listener receives {@link QuorumListener#onImageReset} with the
     * current image, and also {@code onLeaderReady} if this voter is the leader and is ready. It then receives every
     * later event.
     */
    void addListener(QuorumListener listener);

    @Override
    default void listen(MetadataListener listener) {
        addListener(new QuorumListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
                listener.onApplied(index, term, delta, image);
            }

            @Override
            public void onImageReset(MetadataImage image) {
                listener.onImageReset(image);
            }
        });
    }

    /** Returns what this voter knows about the quorum's leader. It never blocks, even while the disk hangs. */
    LeaderInfo leader();

    /** Returns the indexes up to which this voter's log is appended and flushed. It never blocks. */
    default Backlog flushes() {
        return Backlog.NONE;
    }

    /** Returns the thread that is applying an entry or a snapshot, or writing a snapshot, at this moment. It never blocks. */
    default Optional<Thread> applyingThread() {
        return Optional.empty();
    }

    /**
     * Makes this voter ignore another one's requests to lead or to be elected, which Raft cannot tell from lost messages (P67). The other voter can
     * still follow and vote. It never blocks.
     *
     * @param nodeId replaces the previous one; 0 for none
     */
    default void shun(int nodeId) {}

    /** Returns the state of the quorum for display. The list of voters is empty if this voter does not know it. */
    default QuorumState state() {
        return new QuorumState(leader(), image().index(), 0, List.of());
    }

    /** Returns the newest set of voters that this voter has applied. */
    default VoterSet voters() {
        return VoterSet.NONE;
    }

    /**
     * Changes the set of voters. Only the leader can do this. A new voter must be running, and it counts only after it
     * has caught up. The future fails with a {@link MetadataRejection}, whose reason is {@code INVALID_UPDATE_VERSION}
     * if the current voters differ from {@code from}.
     *
     * @param from the voters that the caller believes to be current
     */
    default CompletableFuture<Void> changeVoters(VoterSet from, List<VoterSet.Voter> to) {
        throw new UnsupportedOperationException("this quorum does not support changing its voters");
    }

    /** Transfers the leadership to another voter. The future completes when that voter is the leader. */
    default CompletableFuture<Void> handOver(String voter) {
        throw new UnsupportedOperationException("this quorum does not support transferring leadership");
    }

    /** Stops this voter and closes its files. No listener is called afterwards. Idempotent. */
    @Override
    void close();
}
