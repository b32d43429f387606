// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Listens for connections that bring frames: four bytes of length, the highest first, and as many bytes. On the same event loops as gRPC.
 * *Thread-safe.*
 */
public final class FrameServer {
    private FrameServer() {}

    /**
     * Listens from now on.
     *
     * @param handlers makes one for each connection, on its event loop
     * @throws IOException if the address cannot be bound
     */
    public static SocketServer start(
            EventLoops loops, ListenerSocket at, FrameLimits limits, Function<FrameConnection, FrameHandler> handlers)
            throws IOException {
        AtomicLong partialBytes = new AtomicLong();
        return SocketServer.start(
                loops, at, channel -> channel.pipeline().addLast(new FrameReader(limits, partialBytes, handlers)));
    }
}
