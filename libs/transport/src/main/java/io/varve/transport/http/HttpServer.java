// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.varve.transport.ConnectionLimit;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ServerCertificate;
import io.varve.transport.SocketServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Serves HTTP/1.0 and HTTP/1.1 on an event loop of its own, so that it answers however busy the other listeners are. No thread waits for a
 * client, and no client's name is looked up. <i>Thread-safe.</i>
 */
public final class HttpServer implements AutoCloseable {
    private final EventLoops loops;
    private final SocketServer socket;

    private HttpServer(EventLoops loops, SocketServer socket) {
        this.loops = loops;
        this.socket = socket;
    }

    /**
     * Listens from now on.
     *
     * @param certificate null for no TLS
     * @throws IOException if the address cannot be bound
     */
    public static HttpServer start(InetSocketAddress bind, @Nullable ServerCertificate certificate, HttpHandler handler)
            throws IOException {
        return start(bind, certificate, handler, HttpLimits.DEFAULT);
    }

    static HttpServer start(
            InetSocketAddress bind, @Nullable ServerCertificate certificate, HttpHandler handler, HttpLimits limits)
            throws IOException {
        EventLoops loops = EventLoops.open("http", 1);
        HttpConnections all = new HttpConnections(limits);
        try {
            return new HttpServer(
                    loops,
                    SocketServer.start(
                            loops,
                            new ListenerSocket(bind, certificate, ConnectionLimit.none()),
                            channel -> new HttpConnection(channel, handler, all, limits).start()));
        } catch (IOException | RuntimeException e) {
            loops.close();
            throw e;
        }
    }

    public int port() {
        return socket.port();
    }

    @Override
    public void close() {
        socket.close();
        loops.close();
    }
}
