// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.it.process.NodeFiles;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The network between three nodes on loopback, with faults. Node i resolves the name of node j to 127.0.i.j, where a relay forwards to
 * the same port of 127.0.0.1. <i>Thread-safe.</i>
 */
final class LoopbackNetwork implements AutoCloseable {

    private static final int NONE = 0;

    private final Map<Integer, NodeFiles> nodes;
    private final Map<ServerSocket, Integer> relays = new ConcurrentHashMap<>(); // with the node that each leads to
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile int cutOff = NONE; // volatile: set by the run, read by the relays

    LoopbackNetwork(Map<Integer, NodeFiles> nodes) throws IOException {
        this.nodes = nodes;
        restoreNames();
        for (int node : nodes.keySet()) {
            open(node);
        }
    }

    /** Forwards connections to this node. */
    void open(int node) throws IOException {
        for (int from : nodes.keySet()) {
            if (from != node) {
                relay(from, node, nodes.get(node).raftPort());
                relay(from, node, peerPort(nodes.get(node)));
            }
        }
    }

    /** Refuses connections to this node, as the ports of a dead process do. */
    void refuse(int node) throws IOException {
        for (ServerSocket relay : relays.keySet()) {
            if (relays.remove(relay, node)) {
                relay.close();
            }
        }
    }

    static String name(int node) {
        return "node-" + node + ".test";
    }

    static int peerPort(NodeFiles node) {
        return node.httpPort() + 1;
    }

    /** The node's connections stay open and carry nothing, as behind a broken switch. */
    void cutOff(int node) {
        cutOff = node;
    }

    void reconnect() {
        cutOff = NONE;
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
            threads.execute(() -> copy(caller, callee, from, to));
            threads.execute(() -> copy(callee, caller, from, to));
        } catch (IOException e) {
            caller.close();
            throw e;
        }
    }

    private void copy(Socket source, Socket target, int from, int to) {
        byte[] bytes = new byte[64 << 10];
        try (source;
                target) {
            target.setTcpNoDelay(true);
            for (int count = source.getInputStream().read(bytes);
                    count >= 0;
                    count = source.getInputStream().read(bytes)) {
                while (cutOff == from || cutOff == to) {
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
