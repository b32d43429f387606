// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.LeaderInfo;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.config.ConfigException;
import io.varve.node.config.NodeConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.progress.ThreadWatch;
import io.varve.proto.Ports;
import io.varve.proto.Uuids;
import io.varve.storage.file.DescriptorShares;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** A node of which only the parts up to the metadata quorum run. */
final class VoterNode implements AutoCloseable {

    final NodeHealth health = new NodeHealth();
    final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    volatile boolean stopWanted;
    final CertificateStep certificate;
    private final DataDirectoryStep data;
    private final QuorumStep quorum;
    private final StepSequence steps;

    VoterNode(NodeConfig config) {
        var addresses = new AddressesStep(config);
        var threads = new ThreadsStep(config, TaskWatch.NONE);
        data = new DataDirectoryStep(config, new RealFiles(), nanos -> {}, new ThreadWatch(), InstantSource.system());
        certificate = new CertificateStep(config, new NodeHealth(), TaskWatch.NONE);
        var peers = new PeerListenerStep(
                config, addresses, threads, certificate, new OpenFiles(DescriptorShares.ofThisProcess()));
        quorum = new QuorumStep(config, addresses, threads, data, peers, health, () -> stopWanted, fatal::add);
        steps = new StepSequence(List.of(addresses, certificate, threads, data, peers, quorum), step -> {});
    }

    /** Starts on a thread of its own, because a voter waits for the others. */
    CompletableFuture<Void> startAsync() {
        CompletableFuture<Void> started = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                steps.start();
                started.complete(null);
            } catch (Exception | Error e) {
                started.completeExceptionally(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        return started;
    }

    boolean votes() {
        return quorum.voter().isPresent();
    }

    LeaderInfo leader() {
        return quorum.voter().orElseThrow().leader();
    }

    UUID directoryId() {
        return data.directory().identity().directoryId();
    }

    void storeEpoch(long brokerEpoch) throws IOException {
        data.epochs().store(brokerEpoch);
    }

    CompletableFuture<ApplyReply> submit(MetadataCommand command) {
        return quorum.voter().orElseThrow().submit(command);
    }

    /** Begins the transfer, which fails unless this voter leads. */
    void passLeadershipTo(int nodeId) {
        MetadataQuorum own = quorum.voter().orElseThrow();
        own.voters().on(nodeId).ifPresent(voter -> {
            var unused = own.handOver(voter.name());
        });
    }

    @Override
    public void close() {
        stopWanted = true;
        steps.stop();
    }

    /**
     * Returns the configurations of the voters. It chooses their ports in advance, because each voter must know those of the others.
     *
     * @param settings more lines of YAML for each voter
     */
    static List<NodeConfig> configs(Path directory, UUID clusterId, int count, String... settings)
            throws IOException, ConfigException {
        List<String> voters = new ArrayList<>();
        List<int[]> ports = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            int[] own = new int[4];
            for (int i = 0; i < own.length; i++) {
                own[i] = freePort();
            }
            ports.add(own);
            voters.add("\"" + id + "@127.0.0.1:" + own[0] + ":" + own[1] + "\"");
        }
        List<NodeConfig> configs = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            configs.add(TestNode.config("""
                    node.id: %d
                    storage.directories: ["%s"]
                    cluster.id: "%s"
                    raft.bind: 127.0.0.1:%d
                    peer.bind: 127.0.0.1:%d
                    http.bind: 127.0.0.1:%d
                    listeners: [{name: public, bind: "127.0.0.1:%d"}]
                    quorum.voters: [%s]
                    disk.watermark.soft.bytes: 0
                    disk.watermark.hard.bytes: 0
                    """.formatted(
                                    id,
                                    directory.resolve("node" + id),
                                    Uuids.toText(clusterId),
                                    ports.get(id - 1)[0],
                                    ports.get(id - 1)[1],
                                    ports.get(id - 1)[2],
                                    ports.get(id - 1)[3],
                                    String.join(", ", voters))
                    + String.join("\n", settings)
                    + "\n"));
        }
        return configs;
    }

    static int freePort() {
        return Ports.run(1);
    }

    static void format(NodeConfig config, InitialVoterSpec formation) throws StartFailure {
        NodeFormat.format(config, Optional.of(Uuids.fromText(config.cluster().clusterId())), formation, false);
    }

    static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    static void wipe(NodeConfig config) throws IOException {
        try (var files = Files.walk(config.storage().directory())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
