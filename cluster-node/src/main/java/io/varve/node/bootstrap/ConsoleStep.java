// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.SingleSignOn;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.console.ConsoleActions;
import io.varve.node.console.ConsoleCalls;
import io.varve.node.console.ConsoleHandler;
import io.varve.node.console.ConsoleSignOn;
import io.varve.node.console.SameSite;
import io.varve.node.feature.NodeStep;
import io.varve.transport.ServerCertificate;
import org.jspecify.annotations.Nullable;

/** Adds the console to the HTTP port. The console calls the public services, so it starts after them. */
final class ConsoleStep implements NodeStep {
    private final NodeConfig config;
    private final HttpStep http;
    private final ServicesStep services;
    private final AccessStep access;
    private final CallObserver observer;
    private @Nullable ConsoleHandler console;

    ConsoleStep(NodeConfig config, HttpStep http, ServicesStep services, AccessStep access, CallObserver observer) {
        this.config = config;
        this.http = http;
        this.services = services;
        this.access = access;
        this.observer = observer;
    }

    @Override
    public String name() {
        return "console";
    }

    @Override
    public void start() {
        ServerCertificate certificate = access.certificate().forHttp();
        // The console uses the name of the first gRPC listener, so responses contain that listener's addresses.
        String name = config.network().listeners().stream()
                .filter(listener -> listener.protocol() == ListenerConfig.Protocol.GRPC)
                .findFirst()
                .orElseThrow()
                .name();
        var policy = new ListenerPolicy(name, certificate != null, config.consoleMustLogIn());
        var actions = new ConsoleActions(
                config.security().consoleActions(), access.control().audit());
        console = new ConsoleHandler(
                new SameSite(certificate == null ? null : certificate::covers, config.isConsoleRemote()),
                new ConsoleCalls(
                        name,
                        services.set(),
                        access.authentication(),
                        access.interceptor(policy, services.set(), observer),
                        actions),
                actions,
                signOn(name));
        http.serve(console);
    }

    private @Nullable ConsoleSignOn signOn(String listener) {
        SingleSignOn tokens = access.authentication().singleSignOn();
        return tokens == null || tokens.provider().settings().consoleClientId().isEmpty()
                ? null
                : new ConsoleSignOn(listener, access.authentication(), tokens, System::nanoTime);
    }

    @Override
    public void stop() {
        if (console != null) {
            console.close();
        }
    }
}
