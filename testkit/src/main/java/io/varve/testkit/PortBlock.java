// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports for the nodes of one cluster. They must be known before the start and free again at a restart, so they lie below
 * those that the system hands out; the first stays bound, which keeps other tests away from all. <i>Thread-safe.</i>
 */
final class PortBlock implements AutoCloseable {
    static final int NODES = 5;
    static final String HOST = "127.0.0.1";
    private static final int FIRST = 10_300;
    private static final int END = 12_000;
    private static final int SIZE = 1 + NODES * Use.values().length;

    enum Use {
        GRPC,
        KAFKA,
        MQTT,
        SCHEMAS,
        HTTP_API,
        PEER,
        RAFT,
        HTTP
    }

    private final ServerSocket claim;

    private PortBlock(ServerSocket claim) {
        this.claim = claim;
    }

    static PortBlock reserve() throws IOException {
        int blocks = (END - FIRST) / SIZE;
        // Not the same one each time: a client that an earlier test has left open would find the new nodes.
        int begin = ThreadLocalRandom.current().nextInt(blocks);
        for (int i = 0; i < blocks; i++) {
            int first = FIRST + (begin + i) % blocks * SIZE;
            ServerSocket claim = new ServerSocket();
            try {
                claim.bind(new InetSocketAddress(HOST, first));
                for (int port = first + 1; port < first + SIZE; port++) {
                    try (ServerSocket probe = new ServerSocket()) {
                        probe.bind(new InetSocketAddress(HOST, port));
                    }
                }
                return new PortBlock(claim);
            } catch (IOException taken) {
                claim.close();
            }
        }
        throw new IOException("cannot find " + SIZE + " consecutive free ports from " + FIRST + " to " + END
                + ": stop the nodes of other tests");
    }

    @SuppressWarnings("EnumOrdinal") // any order will do
    int port(int node, Use use) {
        return claim.getLocalPort() + 1 + (node - 1) * Use.values().length + use.ordinal();
    }

    String address(int node, Use use) {
        return HOST + ":" + port(node, use);
    }

    @Override
    public void close() throws IOException {
        claim.close();
    }
}
