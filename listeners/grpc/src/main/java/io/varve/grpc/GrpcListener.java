// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.varve.broker.listener.ClientListener;
import io.varve.grpc.call.CallInterceptor;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ServerFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One way in for clients: the public services, gRPC health by service name, and reflection, behind the interceptor
 * that every call passes. <i>Thread-safe.</i>
 */
public final class GrpcListener implements ClientListener {

    private static final long CLOSE_SECONDS = 5;

    private final Server server;
    private final HealthStatusManager health;

    private GrpcListener(Server server, HealthStatusManager health) {
        this.server = server;
        this.health = health;
    }

    /**
     * Listens from now on.
     *
     * @throws IOException if the address cannot be bound
     */
    public static GrpcListener start(
            ListenerSocket socket,
            List<ServerServiceDefinition> own,
            CallInterceptor interceptor,
            ServerFactory factory)
            throws IOException {
        HealthStatusManager health = new HealthStatusManager();
        List<ServerServiceDefinition> all = new ArrayList<>(own);
        all.addAll(standard(health));
        Server server = factory.create(
                socket,
                all.stream()
                        .map(service -> ServerInterceptors.intercept(service, interceptor))
                        .toList());
        server.start();
        own.forEach(service -> health.setStatus(service.getServiceDescriptor().getName(), ServingStatus.SERVING));
        return new GrpcListener(server, health);
    }

    @SuppressWarnings("deprecation") // tools of today still ask for v1alpha
    private static List<ServerServiceDefinition> standard(HealthStatusManager health) {
        return List.<BindableService>of(
                        health.getHealthService(),
                        ProtoReflectionServiceV1.newInstance(),
                        ProtoReflectionService.newInstance())
                .stream()
                .map(BindableService::bindService)
                .toList();
    }

    @Override
    public int port() {
        return server.getPort();
    }

    /** Also reports NOT_SERVING to health checks. */
    @Override
    public void drain() {
        health.enterTerminalState();
        server.shutdown();
    }

    @Override
    public void awaitIdle(long nanos) throws InterruptedException {
        server.awaitTermination(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() throws InterruptedException {
        server.shutdownNow();
        server.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    }
}
