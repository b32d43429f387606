// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/**
 * The network between three nodes on loopback, with faults. Node i resolves the name of node j to 127.0.i.j, where a relay forwards to
 * the same port of 127.0.0.1. <i>Thread-safe.</i>
 */
public final class LoopbackNetwork implements AutoCloseable {

    private static final int NONE = 0;
    private static final Duration DELAY = Duration.ofMillis(150);

    private final Map<Integer, NodeFiles> nodes;
    private final Map<ServerSocket, Integer> relays = new ConcurrentHashMap<>(); // with the node that each leads to
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Predicate<Route> blocked = route -> false; // volatile: set by the test, read by the relays
    private volatile Predicate<Route> delayed = route -> false; // volatile: the same

    /** The connections that one node opens to the Raft port or the peer port of another. */
    public record Route(int from, int to, boolean isRaft) {
        public boolean touches(int node) {
            return from == node || to == node;
        }
    }

    private LoopbackNetwork(Map<Integer, NodeFiles> nodes) throws IOException {
        this.nodes = nodes;
        restoreNames();
        for (int node : nodes.keySet()) {
            open(node);
        }
    }

    /** Configures the nodes, which must not run yet, to reach each other through a new network. */
    public static LoopbackNetwork between(ClusterProcesses nodes) throws IOException {
        Map<Integer, NodeFiles> files = new TreeMap<>();
        nodes.ids().forEach(id -> files.put(id, nodes.files(id)));
        List<String> voters = files.keySet().stream()
                .map(id -> "\"%d@%s:%d:%d\""
                        .formatted(id, name(id), nodes.files(id).raftPort(), peerPort(nodes.files(id))))
                .toList();
        files.forEach((id, node) -> {
            nodes.configure(id, "quorum.voters", voters);
            nodes.configure(id, "security", "open");
            nodes.configure(id, "raft.bind", "\"" + name(id) + ":" + node.raftPort() + "\"");
            nodes.configure(id, "peer.bind", "\"" + name(id) + ":" + peerPort(node) + "\"");
        });
        return new LoopbackNetwork(files);
    }

    /** Forwards connections to this node. */
    public void open(int node) throws IOException {
        for (int from : nodes.keySet()) {
            if (from != node) {
                relay(from, node, nodes.get(node).raftPort());
                relay(from, node, peerPort(nodes.get(node)));
            }
        }
    }

    /** Refuses connections to this node, as the ports of a dead process do. */
    public void refuse(int node) throws IOException {
        for (ServerSocket relay : relays.keySet()) {
            if (relays.remove(relay, node)) {
                relay.close();
            }
        }
    }

    private static String name(int node) {
        return "node-" + node + ".test";
    }

    private static int peerPort(NodeFiles node) {
        return node.httpPort() + 1;
    }

    /** The node's connections stay open and carry nothing, as behind a broken switch. */
    public void cutOff(int node) {
        block(route -> route.touches(node));
    }

    /** These connections stay open and carry nothing, as behind a firewall. */
    public void block(Predicate<Route> routes) {
        blocked = routes;
    }

    /** These connections take 150 ms for up to 64 KiB. */
    public void delay(Predicate<Route> routes) {
        delayed = routes;
    }

    public void reconnect() {
        blocked = route -> false;
        delayed = route -> false;
    }

    /** The other nodes can no longer resolve this node's name. Open connections stay. */
    void removeName(int node) throws IOException {
        for (int from : nodes.keySet()) {
            StringBuilder hosts = new StringBuilder(
                    "127.0.0.1 localhost " + InetAddress.getLocalHost().getHostName() + "\n");
            nodes.keySet().stream()
                    .filter(to -> to != node || to == from)
                    .forEach(to -> hosts.append(address(from, to) + " " + name(to) + "\n"));
            Files.writeString(nodes.get(from).workDirectory().resolve("hosts"), hosts);
        }
    }

    void restoreNames() throws IOException {
        removeName(NONE);
    }

    private static String address(int from, int to) {
        return from == to ? "127.0.0.1" : "127.0." + from + "." + to;
    }

    private void relay(int from, int to, int port) throws IOException {
        ServerSocket relay = new ServerSocket(port, 50, InetAddress.getByName(address(from, to)));
        relays.put(relay, to);
        threads.execute(() -> {
            while (!relay.isClosed()) {
                try {
                    forward(relay.accept(), from, to, port);
                } catch (IOException e) {
                    // The node is down, or the relay was closed.
                }
            }
        });
    }

    private void forward(Socket caller, int from, int to, int port) throws IOException {
        try {
            Socket callee = new Socket("127.0.0.1", port);
            Route route = new Route(from, to, port == nodes.get(to).raftPort());
            threads.execute(() -> copy(caller, callee, route));
            threads.execute(() -> copy(callee, caller, route));
        } catch (IOException e) {
            caller.close();
            throw e;
        }
    }

    private void copy(Socket source, Socket target, Route route) {
        byte[] bytes = new byte[64 << 10];
        try (source;
                target) {
            target.setTcpNoDelay(true);
            for (int count = source.getInputStream().read(bytes);
                    count >= 0;
                    count = source.getInputStream().read(bytes)) {
                if (delayed.test(route)) {
                    Pauses.of(DELAY);
                }
                while (blocked.test(route)) {
                    Pauses.of(Duration.ofMillis(50));
                }
                target.getOutputStream().write(bytes, 0, count);
            }
        } catch (IOException e) {
            // Closing both sockets passes the failure on.
        }
    }

    @Override
    public void close() throws IOException {
        reconnect();
        for (ServerSocket relay : relays.keySet()) {
            relay.close();
        }
        threads.shutdown();
    }
}
