// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Hands out ports that stay free while their node is down. They are below the ephemeral range, and inside a block that no other test process uses:
 * a process owns a block for as long as it listens on the block's first port.
 */
public final class Ports {
    private static final int LOWEST = 12_000;
    private static final int BLOCKS = 5;
    private static final int BLOCK_PORTS = 4_000;

    /** The rest of a block is for the Kafka listeners of local nodes, which are 1,921 above their first port. */
    private static final int HANDED_OUT_PORTS = 1_900;

    private static final ServerSocket CLAIM = claimBlock();
    private static final int FIRST = CLAIM.getLocalPort() + 1;

    private static int next = FIRST;

    private Ports() {}

    /** Returns the first of {@code count} consecutive free ports. */
    public static synchronized int run(int count) {
        while (true) {
            int base = next + count <= FIRST + HANDED_OUT_PORTS ? next : FIRST;
            int taken = base;
            while (taken < base + count && isFree(taken)) {
                taken++;
            }
            next = taken + 1;
            if (taken == base + count) {
                return base;
            }
        }
    }

    /** Listens on the first port of a block that has no owner. */
    private static ServerSocket claimBlock() {
        IllegalStateException failure = new IllegalStateException(
                "all " + BLOCKS + " blocks of test ports have an owner; run fewer builds at the same time");
        for (int block = 0; block < BLOCKS; block++) {
            try {
                return listen(LOWEST + block * BLOCK_PORTS);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = listen(port)) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
