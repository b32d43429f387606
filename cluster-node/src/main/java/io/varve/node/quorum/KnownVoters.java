// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.metadata.VoterSet;
import io.varve.metadata.VoterSet.Voter;
import io.varve.node.config.HostPort;
import io.varve.node.config.QuorumConfig;
import io.varve.node.config.VoterAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The latest voter set that this node knows, with its addresses. Until the node learns one, it uses the configured voters. <i>Thread-safe.</i> */
public final class KnownVoters {

    private final QuorumConfig configured;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile VoterSet decided = VoterSet.NONE; // volatile: written under the lock, read by every thread

    public KnownVoters(QuorumConfig configured) {
        this.configured = configured;
    }

    /** Adopts the voter set if it is newer than the known one, and returns whether it was. */
    public boolean learn(VoterSet next) {
        synchronized (this) {
            if (next.index() <= decided.index()) {
                return false;
            }
            decided = next;
        }
        listeners.forEach(Runnable::run);
        return true;
    }

    /** Adds a listener for new voter sets. It runs on the thread that calls {@link #learn}, and must not block. */
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns the latest voter set, or {@link VoterSet#NONE} while only the configured voters are known. */
    public VoterSet decided() {
        return decided;
    }

    /** Returns the voters' node ids. */
    public Set<Integer> nodes() {
        return voters().stream().map(VoterAddress::nodeId).collect(Collectors.toSet());
    }

    /** Returns the voters' addresses. A peer port is 0 if neither the voter set nor the configuration has it. */
    public List<VoterAddress> voters() {
        return addresses(decided);
    }

    /** Returns the addresses of these voters, or those of the configured voters for {@link VoterSet#NONE}. */
    public List<VoterAddress> addresses(VoterSet set) {
        return set.isKnown() ? set.voters().stream().map(this::address).toList() : configured.voters();
    }

    private VoterAddress address(Voter voter) {
        HostPort raft = HostPort.parse(voter.raft());
        HostPort peer = Optional.of(voter.peer())
                .filter(address -> !address.isEmpty())
                .map(HostPort::parse)
                .or(() -> configured.voter(voter.nodeId()).map(VoterAddress::peer))
                .orElse(raft.withPort(0));
        return new VoterAddress(voter.nodeId(), raft, peer);
    }

    /**
     * Returns the nodes to try, in order: the voters, and then the other configured nodes. Those may know the current voter set if all the known
     * voters are gone.
     */
    public List<Integer> toAsk() {
        return Stream.concat(voters().stream(), configured.voters().stream())
                .map(VoterAddress::nodeId)
                .distinct()
                .toList();
    }
}
