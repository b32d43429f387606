// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.broker.admin.TopicCounts;
import io.varve.metadata.VoterSet;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.ratis.RaftRecovery;
import io.varve.metadata.ratis.RaftRecovery.Survivor;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.node.bootstrap.RaftFailures;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.HostPort;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.control.NodeDialler;
import io.varve.node.feature.tiering.RemoteConfig;
import io.varve.node.peer.PeerListener;
import io.varve.node.quorum.KnownVoters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The operator's side of a forced recovery of the metadata quorum (P50): the report, the preconditions and the next steps. */
public final class QuorumRecovery {
    private QuorumRecovery() {}

    /** Asks the operator to confirm the recovery. */
    public interface Confirmation {
        boolean isGiven() throws StartFailure;
    }

    /** Returns whether the quorum was re-formed. */
    public static boolean run(NodeConfig config, Consumer<String> out, boolean isDryRun, Confirmation confirmation)
            throws StartFailure {
        Path directory = config.storage().raftDirectory();
        try (RaftRecovery recovery = RaftRecovery.open(directory)) {
            if (recovery.isInterrupted()) {
                out.accept("An earlier recovery on this node was interrupted after its confirmation.");
                if (isDryRun) {
                    return false;
                }
            } else {
                Survivor survivor = recovery.read();
                List<VoterAddress> voters = new KnownVoters(config.quorum()).addresses(survivor.voters());
                out.accept(report(config.identity().id(), survivor, voters));
                if (isDryRun) {
                    return false;
                }
                requireStopped(config.identity().id(), survivor.image(), voters);
                if (!confirmation.isGiven()) {
                    out.accept("Nothing was changed.");
                    return false;
                }
                VoterSet.Voter own = ownAddresses(config, survivor.voters());
                recovery.commit(survivor, own.raft(), own.peer());
            }
            recovery.finish();
            out.accept(nextSteps(config, recovery.backup()));
            return true;
        } catch (RaftStartException e) {
            throw RaftFailures.toStartFailure(directory, e);
        } catch (IOException e) {
            throw new StartFailure(
                    Reason.DIRECTORY_UNUSABLE,
                    "cannot recover the quorum in the raft directory %s: %s".formatted(directory, e),
                    "run this command again as the node's user, with free space on that disk",
                    e);
        }
    }

    private static String report(int nodeId, Survivor survivor, List<VoterAddress> voters) {
        MetadataImage image = survivor.image();
        TopicCounts counts = TopicCounts.of(image);
        return """
                This node, %d, has the metadata up to entry %d of term %d, last written at %s.
                  voters      %s
                  nodes       %s
                  topics      %d, with %d partitions%s
                  users       %d, with %d ACLs

                If another voter also has its disk, use the one with the highest term, and then the highest entry.
                What may be lost:
                  - Changes that the quorum made after that entry: new topics and partitions, reassignments, configs, users, ACLs.
                    What was removed or revoked after it is back: topics, users, passwords, permissions, certificates.
                  - Records and committed offsets that no remaining replica has.
                  - The records of partitions that were created or moved after that entry. Nodes set such logs aside and delete them
                    after a day; varve debug list-topics and varve debug dump-records read them until then.
                """.formatted(
                        nodeId,
                        image.index(),
                        image.term(),
                        survivor.lastWritten().truncatedTo(ChronoUnit.SECONDS),
                        joined(voters.stream().map(VoterAddress::nodeId).toList()),
                        joined(image.brokers().keySet()),
                        counts.topics(),
                        counts.partitions(),
                        counts.internalSuffix(),
                        image.security().users().size(),
                        image.security().rules().size());
    }

    /** A running voter may be part of a working quorum, and a running leader would acknowledge records that the recovery drops. */
    private static void requireStopped(int self, MetadataImage image, List<VoterAddress> voters) throws StartFailure {
        Map<Integer, HostPort> peers = new TreeMap<>();
        for (BrokerImage broker : image.brokers().values()) {
            broker.endpoint(PeerListener.ENDPOINT)
                    .ifPresent(peer -> peers.put(broker.id(), new HostPort(peer.host(), peer.port())));
        }
        voters.stream().filter(voter -> voter.peer().port() != 0).forEach(v -> peers.put(v.nodeId(), v.peer()));
        peers.remove(self);
        List<String> running = peers.entrySet().parallelStream()
                .filter(peer -> isListening(peer.getValue()))
                .map(peer -> "node " + peer.getKey() + " at " + peer.getValue())
                .toList();
        if (!running.isEmpty()) {
            throw new StartFailure(
                    Reason.NODES_RUNNING,
                    "the quorum can be re-formed only while all nodes are stopped, but these are running: "
                            + String.join(", ", running),
                    "stop them, and run this command again");
        }
    }

    private static boolean isListening(HostPort address) {
        DialResult result = NodeDialler.connect(address);
        return result == DialResult.ANSWERED || result == DialResult.RESET;
    }

    /** A directory of the first release has no list of voters, so the configuration gives the address. */
    private static VoterSet.Voter ownAddresses(NodeConfig config, VoterSet voters) throws StartFailure {
        int self = config.identity().id();
        return voters.on(self)
                .or(() -> config.quorum()
                        .voter(self)
                        .map(own -> new VoterSet.Voter("", self, own.raft().toString(), "")))
                .orElseThrow(() -> new StartFailure(
                        Reason.INVALID_CONFIG,
                        "neither the raft directory nor quorum.voters has the address of node " + self,
                        "add this node to quorum.voters"));
    }

    private static String nextSteps(NodeConfig config, Path backup) {
        String tiering = """

                  4. Before clients return, run varve remote list, and enable tiering again for each topic whose prefix is unowned.
                     Tiered topics now have remote.retention.hold. Check their retention, and unset it.\
                """; // O15
        return """
                This node, %d, is now the only voter of the metadata quorum. Its old log is in %s.
                Next:
                  1. Start this node, and then all others. Start a node that lost its disk with an empty one.
                     A partition gets a leader when the nodes of all its replicas are running.
                     If a node cannot be started: varve partition recover --all
                  2. Add the other voters back, one at a time: varve quorum add NODE
                  3. Read the notices, and check topics, users and ACLs: varve cluster health\
                """.formatted(config.identity().id(), backup)
                + (config.feature(RemoteConfig.class).store() == null ? "" : tiering);
    }

    private static String joined(Collection<Integer> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
