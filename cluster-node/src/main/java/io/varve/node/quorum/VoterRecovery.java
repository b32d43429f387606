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
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a voter does that has forgotten what it promised: it takes no part until the others have decided something
 * without it, and begins again from there. A majority of all that does not contain this voter shares a member with every
 * majority that ever did, so whatever was decided with its help is in what they have. <i>Confined to one thread.</i>
 */
public final class VoterRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(VoterRecovery.class);
    private static final Duration ATTEMPT = Duration.ofSeconds(3);
    private static final long PAUSE_MILLIS = 100;

    /** Changes nothing, but is an entry of the log that a majority must confirm. */
    private static final MetadataCommand QUESTION = MetadataCommand.unfenced(new NoOp(0, 0));

    /**
     * What the others have decided.
     *
     * @param voters who votes, at the image's last entry or later; {@link VoterSet#NONE} if that never changed
     */
    public record Decided(MetadataImage image, VoterSet voters) {}

    private final int self;
    private final List<Integer> others;
    private final PeerChannels channels;
    private final VoterStart asking;

    /** @param others all voters but this one */
    public VoterRecovery(int self, List<VoterAddress> others, PeerChannels channels, VoterStart asking) {
        this.self = self;
        this.others = others.stream().map(VoterAddress::nodeId).toList();
        this.channels = channels;
        this.asking = asking;
    }

    /**
     * Returns what the others have decided, with an entry that they confirmed since; empty if the node is to stop, or
     * if they can never decide anything without voters that have forgotten something, too.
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
                    Optional<VoterSet> voters = VoterSetQueries.votersAt(image, others, channels);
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
            while (!stopWanted.getAsBoolean() && !asking.isNeeded()) {
                for (int other : others) {
                    if (voters.execute(other, QUESTION).get() instanceof VoterAnswer.Given<ApplyReply> given) {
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
}
