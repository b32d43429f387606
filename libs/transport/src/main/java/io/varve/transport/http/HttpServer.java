// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.SocketServer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Serves HTTP/1.0 and HTTP/1.1 on one event loop. No thread waits for a client, and no client's name is looked up. <i>Thread-safe.</i>
 */
public final class HttpServer implements AutoCloseable {
    private final Runnable closeLoops;
    private final Runnable drainConnections;
    private final SocketServer socket;

    private HttpServer(Runnable closeLoops, ListenerSocket at, EventLoops loop, HttpHandler handler, HttpLimits limits)
            throws IOException {
        HttpConnections all = new HttpConnections(limits);
        this.closeLoops = closeLoops;
        this.drainConnections = () -> loop.workers().execute(all::drain);
        this.socket =
                SocketServer.start(loop, at, channel -> new HttpConnection(channel, handler, all, limits).start());
    }

    /**
     * Listens from now on, within the socket's budget of connections. It has an event loop of its own, so that it answers however busy the other
     * listeners are.
     *
     * @throws IOException if the address cannot be bound
     */
    public static HttpServer start(ListenerSocket socket, HttpHandler handler) throws IOException {
        return start(socket, handler, HttpLimits.DEFAULT.within(socket.limit().budget()));
    }

    static HttpServer start(ListenerSocket socket, HttpHandler handler, HttpLimits limits) throws IOException {
        EventLoops loops = EventLoops.open("http", 1);
        try {
            return new HttpServer(loops::close, socket, loops, handler, limits);
        } catch (IOException | RuntimeException e) {
            loops.close();
            throw e;
        }
    }

    /** Listens from now on, on one of the given event loops, so that it needs no thread. */
    public static HttpServer start(ListenerSocket socket, EventLoops shared, HttpHandler handler, HttpLimits limits)
            throws IOException {
        return new HttpServer(() -> {}, socket, shared.oneWorker(), handler, limits);
    }

    /** Accepts no more connections, and ends each open one after its current request. */
    public void drain() {
        socket.drain();
        drainConnections.run();
    }

    /** Blocks until all connections are closed, or for this long. */
    public void awaitIdle(long nanos) throws InterruptedException {
        socket.connections().newCloseFuture().await(nanos, TimeUnit.NANOSECONDS);
    }

    /** Closes the open connections without blocking, and keeps accepting new ones. */
    public void closeConnections() {
        socket.closeConnections();
    }

    public int port() {
        return socket.port();
    }

    @Override
    public void close() {
        socket.close();
        closeLoops.run();
    }
}
