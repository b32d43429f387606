// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.loop.LoopThread;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.VoterSet;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.FollowerSettings;
import io.varve.node.config.VoterAddress;
import io.varve.node.control.MetadataDialler;
import io.varve.node.control.MetadataStream;
import io.varve.node.control.VoterAnswer;
import io.varve.node.control.Voters;
import io.varve.node.peer.PeerChannels;
import io.varve.proto.internal.v1.ListVotersResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a voter that has lost votes or acknowledged entries. It stays out of the quorum until the others have committed an entry without it, and
 * restarts from their state. A majority without this voter overlaps every earlier majority with it, so that state contains everything that this
 * voter helped to commit. <i>Confined to one thread.</i>
 */
public final class VoterRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(VoterRecovery.class);
    private static final Duration ATTEMPT = Duration.ofSeconds(3);
    private static final long PAUSE_MILLIS = 100;

    /** Changes nothing, but is an entry of the log that a majority must confirm. */
    private static final MetadataCommand NO_OP = MetadataCommand.unfenced(new NoOp(0, 0));

    /**
     * The state that the other voters have committed.
     *
     * @param voters the voter set at the image's last entry or later; {@link VoterSet#NONE} if it has never changed
     */
    public record Decided(MetadataImage image, VoterSet voters) {}

    private final int self;
    private final List<Integer> others;
    private final PeerChannels channels;
    private final VoterStart startCheck;

    /** @param others all voters but this one */
    public VoterRecovery(int self, List<VoterAddress> others, PeerChannels channels, VoterStart startCheck) {
        this.self = self;
        this.others = others.stream().map(VoterAddress::nodeId).toList();
        this.channels = channels;
        this.startCheck = startCheck;
    }

    /**
     * Waits until the other voters have committed a new entry, and returns their state. Returns empty if the node is stopping, or if they cannot
     * form a majority without this voter because others have lost state too.
     */
    public Optional<Decided> await(BooleanSupplier stopWanted) throws InterruptedException, IOException {
        Optional<ApplyReply> confirmed = confirm(stopWanted);
        if (confirmed.isEmpty()) {
            return Optional.empty();
        }
        long index = confirmed.get().index();
        try (MetadataStream stream = MetadataStream.start(
                LoopThread.factory(),
                self,
                others,
                new MetadataDialler(channels),
                FollowerSettings.DEFAULT,
                TaskWatch.NONE,
                detail -> {})) {
            stream.wanted(index);
            while (!stopWanted.getAsBoolean()) {
                Thread.sleep(PAUSE_MILLIS);
                MetadataImage image = stream.image();
                if (image.index() >= index) {
                    Optional<VoterSet> voters = votersAt(image);
                    if (voters.isPresent()) {
                        return Optional.of(new Decided(image, voters.get()));
                    }
                }
            }
            return Optional.empty();
        }
    }

    private Optional<ApplyReply> confirm(BooleanSupplier stopWanted) throws InterruptedException, IOException {
        try (Voters voters = new Voters(self, others, channels, null, ATTEMPT)) {
            while (!stopWanted.getAsBoolean() && !startCheck.isNeeded()) {
                for (int other : others) {
                    if (voters.execute(other, NO_OP).get() instanceof VoterAnswer.Given<ApplyReply> given) {
                        LOG.info("node {} committed an entry without this voter: {}", other, given.value());
                        return Optional.of(given.value());
                    }
                }
                Thread.sleep(PAUSE_MILLIS);
            }
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a voter's response future failed unexpectedly", e);
        }
    }

    /** Returns the voter set at the image's last entry or later, or empty if no voter that has applied the entry responds. */
    private Optional<VoterSet> votersAt(MetadataImage image) {
        return others.stream()
                .map(other -> VoterPoll.query(other, channels)
                        .exceptionally(_ -> ListVotersResponse.getDefaultInstance())
                        .join())
                .filter(answer -> answer.hasVoters() && answer.getAppliedIndex() >= image.index())
                .findFirst()
                .map(answer -> VoterMessages.set(answer.getVoters()));
    }
}
