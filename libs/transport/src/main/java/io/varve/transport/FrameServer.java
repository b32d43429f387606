// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Listens for connections that bring frames: four bytes of length, the highest first, and as many bytes. On the same event loops as gRPC.
 * *Thread-safe.*
 */
public final class FrameServer implements AutoCloseable {
    private final SocketServer server;

    private FrameServer(SocketServer server) {
        this.server = server;
    }

    /**
     * Listens from now on.
     *
     * @param handlers makes one for each connection, on its event loop
     * @throws IOException if the address cannot be bound
     */
    public static FrameServer start(
            EventLoops loops, ListenerSocket at, FrameLimits limits, Function<FrameConnection, FrameHandler> handlers)
            throws IOException {
        AtomicLong partialBytes = new AtomicLong();
        return new FrameServer(SocketServer.start(
                loops, at, channel -> channel.pipeline().addLast(new FrameReader(limits, partialBytes, handlers))));
    }

    public int port() {
        return server.port();
    }

    /** Takes no new connections. */
    public void drain() {
        server.drain();
    }

    /** Closes the open connections without blocking, and keeps accepting new ones. */
    public void closeConnections() {
        server.closeConnections();
    }

    @Override
    public void close() {
        server.close();
    }
}
