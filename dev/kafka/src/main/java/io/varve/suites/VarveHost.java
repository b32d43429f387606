// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.varve.node.bootstrap.ClusterNode;
import io.varve.node.command.ConfigFileOption;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.config.LoadedConfig;
import io.varve.node.logging.NodeLogging;
import io.varve.proto.Uuids;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.utils.Utils;

/** Runs Varve's nodes, in a network namespace without other servers. Broker N of a test is node N + 1, because node ids begin at 1. */
final class VarveHost implements Host {
    // These are below the ports that Linux gives to clients.
    private static final int FIRST_PORT = 10_000;
    private static final int PORTS = 20_000;

    private final Path directory;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<LoadedConfig> configs = new ArrayList<>();
    private final List<ClusterNode> nodes = new ArrayList<>();
    private int usedPorts;

    VarveHost(Path directory) {
        this.directory = directory;
    }

    @Override
    public List<String> create(List<Map<String, String>> brokers) throws Exception {
        UUID cluster = UUID.randomUUID();
        List<String> result = new ArrayList<>(List.of(Uuids.toText(cluster)));
        List<int[]> ports = brokers.stream()
                .map(broker -> new int[] {port(), port(), port(), port(), port()})
                .toList();
        List<String> voters = new ArrayList<>();
        for (int i = 0; i < ExternalCluster.voters(brokers.size()); i++) {
            voters.add("'%d@127.0.0.1:%d:%d'".formatted(i + 1, ports.get(i)[0], ports.get(i)[1]));
        }
        for (int i = 0; i < brokers.size(); i++) {
            int[] own = ports.get(i);
            Path home = Files.createDirectories(directory.resolve("node-" + (i + 1)));
            var yaml = new StringBuilder(
                    """
                    node.id: %d
                    storage.directories: ['%s']
                    quorum.voters: %s
                    raft.bind: 127.0.0.1:%d
                    peer.bind: 127.0.0.1:%d
                    http.bind: 127.0.0.1:%7$d
                    listeners:
                    - {name: grpc, bind: '127.0.0.1:%8$d'}
                    - {name: kafka, protocol: kafka, bind: '127.0.0.1:%6$d', advertised: 'localhost:%6$d'}
                    """.formatted(i + 1, home.resolve("data"), voters, own[0], own[1], own[2], own[3], own[4]));
            BrokerSettings.ofNode(brokers.get(i)).forEach((name, value) -> yaml.append(name + ": '" + value + "'\n"));
            LoadedConfig loaded = ConfigFileOption.load(Files.writeString(home.resolve("node.yaml"), yaml));
            NodeLogging.apply(0, loaded.config().logging());
            NodeFormat.format(loaded.config(), Optional.of(cluster), InitialVoterSpec.derived(), false);
            configs.add(loaded);
            nodes.add(ClusterNode.of(loaded));
            result.add(String.valueOf(own[2]));
        }
        onAll(ClusterNode::start);
        return result;
    }

    @Override
    public void stop(int broker) {
        nodes.get(broker).stop();
    }

    @Override
    public void start(int broker) throws Exception {
        nodes.set(broker, ClusterNode.of(configs.get(broker)));
        nodes.get(broker).start();
    }

    @Override
    public void delete() throws Exception {
        System.err.println("host: the test has ended");
        onAll(ClusterNode::stop);
        nodes.clear();
        configs.clear();
        Utils.delete(directory.toFile());
    }

    private interface Action {
        void on(ClusterNode node) throws Exception;
    }

    /** Acts on all nodes at once, because each waits for the others. */
    private void onAll(Action action) throws Exception {
        List<Callable<ClusterNode>> actions = new ArrayList<>();
        for (ClusterNode node : nodes) {
            actions.add(() -> {
                action.on(node);
                return node;
            });
        }
        for (Future<ClusterNode> result : threads.invokeAll(actions, 120, SECONDS)) {
            result.get();
        }
    }

    /** Takes the ports in turn, so that a client that a failed test has left behind does not reach the next cluster. */
    private int port() {
        return FIRST_PORT + usedPorts++ % PORTS;
    }
}
