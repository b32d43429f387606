// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import io.varve.broker.Broker;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ClientListener;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.http.HttpLimits;
import io.varve.transport.http.HttpServer;
import java.io.IOException;
import java.time.Duration;

/** A listener with the protocol {@code http}. <i>Thread-safe.</i> */
public final class HttpListener implements ClientListener {
    private static final int HEAP_BYTES_PER_CONNECTION = 64 << 10;
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(60);

    /** Longer than that of common load balancers, which would otherwise send requests into closing connections. */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

    private final HttpServer server;

    private HttpListener(HttpServer server) {
        this.server = server;
    }

    /**
     * Listens from now on, on one of the node's event loops.
     *
     * @throws IOException if the address cannot be bound
     */
    public static HttpListener start(
            ListenerPolicy policy,
            ListenerSocket socket,
            Sites sites,
            EventLoops loops,
            Broker broker,
            CallObserver observer)
            throws IOException {
        long heapBytes = Runtime.getRuntime().maxMemory();
        var limits = new HttpLimits(
                Math.clamp(heapBytes / HEAP_BYTES_PER_CONNECTION, 512, 100_000),
                Math.clamp(heapBytes / 16, 8 << 20, 256 << 20),
                TRANSFER_TIMEOUT,
                IDLE_TIMEOUT);
        return new HttpListener(HttpServer.start(
                socket,
                loops,
                new Router(policy, sites, broker, observer),
                limits.within(socket.limit().budget())));
    }

    @Override
    public int port() {
        return server.port();
    }

    /** A load balancer keeps an open connection on its node even when that node is no longer ready. */
    @Override
    public void sendClientsAway() {
        server.closeConnections();
    }

    @Override
    public void drain() {
        server.drain();
    }

    @Override
    public void awaitIdle(long nanos) throws InterruptedException {
        server.awaitIdle(nanos);
    }

    @Override
    public void close() {
        server.close();
    }
}
