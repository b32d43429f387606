// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.BindableService;
import io.grpc.Server;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.EventLoops;
import io.varve.transport.PeerTls;
import io.varve.transport.ServerFactory;
import io.varve.transport.ServerSettings;
import io.varve.transport.ServiceRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The listener on the peer port: for nodes of the same cluster only, never for clients. It listens early, so that other nodes can query a starting
 * node, and each component adds its services when it has started. <i>Thread-safe.</i>
 *
 * <p>Every callback of its services runs on the event loop of its connection: nothing here may block.
 */
public final class PeerListener implements AutoCloseable {

    /** The endpoint name under which nodes register this listener. No public listener may have this name. */
    public static final String ENDPOINT = "_peer";

    private static final long CLOSE_SECONDS = 5;

    /** A node calls on behalf of all its clients. */
    private static final int MAX_CALLS = 10_000;

    private final Server server;
    private final ServiceRegistry services;

    private PeerListener(Server server, ServiceRegistry services) {
        this.server = server;
        this.services = services;
    }

    /**
     * Starts listening, without any services yet.
     *
     * @param maxMessageBytes the largest payload in a message
     * @param tls whether plaintext connections are accepted, and which certificates are trusted
     * @throws IOException if the address cannot be bound
     */
    public static PeerListener start(
            InetSocketAddress address, EventLoops loops, int maxMessageBytes, PeerTls tls, ConnectionBudget budget)
            throws IOException {
        ServerSettings standard = ServerSettings.forBatchesUpTo(maxMessageBytes);
        ServerSettings settings = new ServerSettings(
                standard.maxInboundMessageBytes(),
                standard.flowControlWindowBytes(),
                MAX_CALLS,
                standard.maxInboundMetadataBytes(),
                standard.handshakeTimeout(),
                Duration.ofMillis(100),
                standard.keepAlive(),
                standard.maxResetsPerMinute());
        ServiceRegistry services = new ServiceRegistry();
        Server server = new ServerFactory(loops, settings, Runnable::run).create(address, services, tls, budget);
        server.start();
        return new PeerListener(server, services);
    }

    /** Adds a service. Until then, its calls fail with UNIMPLEMENTED. */
    public void add(BindableService service) {
        services.add(service.bindService());
    }

    /** Removes a service. New calls fail with UNIMPLEMENTED, and calls in flight continue. */
    public void remove(BindableService service) {
        services.remove(service.bindService());
    }

    /** Returns the bound port. */
    public int port() {
        return server.getPort();
    }

    /** Cancels all calls at once, so that connected nodes notice that this node has stopped. */
    @Override
    public void close() throws InterruptedException {
        server.shutdownNow();
        server.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    }
}
