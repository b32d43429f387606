// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.diagnostics.NodeProblems;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ClientListener;
import io.varve.grpc.GrpcListener;
import io.varve.http.HttpListener;
import io.varve.http.Sites;
import io.varve.kafka.KafkaListener;
import io.varve.metadata.progress.ProgressView;
import io.varve.mqtt.MqttListener;
import io.varve.node.config.HostPort;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.feature.schemas.SchemasConfig;
import io.varve.schemas.rest.RestListener;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.ConnectionLimit;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ServerFactory;
import io.varve.transport.ServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the client listeners. */
final class ListenersStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(ListenersStep.class);

    /** How long a shutdown waits for calls in flight. */
    private static final long DRAIN_MILLIS = 200;

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final ThreadsStep threads;
    private final ServicesStep services;
    private final CertificateStep certificate;
    private final AccessStep access;
    private final CallObserver observer;
    private final ConnectionBudget budget;
    private final ConnectionLimit limit;
    private final List<ConnectionLimit> listenerLimits = new CopyOnWriteArrayList<>();
    private final Map<ListenerConfig, ClientListener> listeners = new LinkedHashMap<>();
    private ProgressView progress = ProgressView.HEALTHY; // guarded by this
    private boolean isStarted; // guarded by this

    ListenersStep(
            CoreSteps base,
            AddressesStep addresses,
            ServicesStep services,
            CallObserver observer,
            ConnectionBudget budget) {
        this.budget = budget;
        this.observer = observer;
        this.config = base.config();
        this.addresses = addresses;
        this.threads = base.threads();
        this.services = services;
        this.certificate = base.access().certificate();
        this.access = base.access();
        this.limit = new ConnectionLimit(config.security().connectionsPerAddress(), budget);
    }

    @Override
    public String name() {
        return "listeners";
    }

    @Override
    public void start() throws StartFailure {
        ServerFactory factory = new ServerFactory(
                threads.network(),
                ServerSettings.forBatchesUpTo(
                        config.memory().maxBatchBytes(), config.memory().chunkBudgetBytes()),
                threads.calls());
        for (ListenerConfig listener : addresses.listeners()) {
            String setting = "listeners." + listener.name();
            try {
                ListenerSocket socket = new ListenerSocket(
                        Addresses.resolve(setting, listener.bind()),
                        certificate.of(listener),
                        limitOf(listener),
                        listener.admission().proxies());
                listeners.put(listener, start(listener, socket, factory));
            } catch (IOException e) {
                StartFailure failure = Addresses.failure(setting, listener.bind(), e);
                if (!listener.optional()) {
                    throw failure;
                }
                LOG.warn(
                        "{}; the listener is optional, so the node starts without it",
                        failure.getMessage()); // The port was taken after AddressesStep checked it.
            }
        }
        started();
        writeOwnerFile();
        warnOfOpenPorts();
    }

    private ClientListener start(ListenerConfig listener, ListenerSocket socket, ServerFactory factory)
            throws IOException {
        return switch (listener.protocol()) {
            case GRPC ->
                GrpcListener.start(
                        socket,
                        services.set().definitions(),
                        access.interceptor(listener.policy(), services.set(), observer),
                        factory);
            case KAFKA ->
                KafkaListener.start(
                        listener.policy(),
                        socket,
                        threads.network(),
                        config.memory().baseBatchBytes(), // Produce requests may be larger.
                        services.broker(),
                        observer);
            case MQTT, MQTT_WS ->
                MqttListener.start(
                        listener.policy(),
                        socket,
                        listener.protocol() == ListenerConfig.Protocol.MQTT_WS,
                        threads.network(),
                        services.devices());
            case SCHEMA_REGISTRY ->
                RestListener.start(
                        listener.policy(),
                        socket,
                        config.feature(SchemasConfig.class).hosts(),
                        threads.network(),
                        access.authentication(),
                        services.schemas(),
                        threads.calls(),
                        observer);
            case HTTP ->
                HttpListener.start(
                        listener.policy(),
                        socket,
                        config.feature(Sites.class),
                        threads.network(),
                        services.broker(),
                        observer);
        };
    }

    private synchronized void started() {
        isStarted = true;
        progressChanged(progress);
    }

    /** Sends clients away if the node has become cut off (P69). The progress monitor may call this before the listeners have started. */
    synchronized void progressChanged(ProgressView view) {
        progress = view;
        if (isStarted) {
            services.broker().progressChanged(view);
            if (view.isCutOff()) {
                listeners.values().forEach(ClientListener::sendClientsAway);
            }
        }
    }

    private ConnectionLimit limitOf(ListenerConfig listener) {
        Integer perAddress = listener.admission().connectionsPerAddress();
        if (perAddress == null) {
            return limit;
        }
        ConnectionLimit own = new ConnectionLimit(perAddress, budget);
        listenerLimits.add(own);
        return own;
    }

    private void warnOfOpenPorts() {
        List<String> open = config.unprotected(access.control().isEnforcing());
        if (!open.isEmpty()) {
            LOG.warn(
                    "UNPROTECTED: any client that can reach the {} has full access without authentication, and a"
                            + " port that a container publishes bypasses the host's firewall; listen on loopback only, or"
                            + " set security: on (docs/security.md)",
                    String.join(" or the ", open));
        }
        if (config.security().isOn() && !access.control().isEnforcing()) {
            LOG.warn("UNPROTECTED: {}; enforce ACLs with varve acl mode enforce", NodeProblems.NO_ACLS);
        }
        for (ListenerConfig listener : listeners.keySet()) {
            if (config.security().isOn() && !(listener.tls() && listener.mustLogIn())) {
                LOG.warn(
                        "security is on, but listener {} {}",
                        listener.name(),
                        listener.mustLogIn() ? "does not use TLS" : "does not require authentication");
            }
        }
    }

    /** Returns the number of connections that a per-address limit has refused since the start. */
    long refusedConnections() {
        return limit.refused()
                + listenerLimits.stream().mapToLong(ConnectionLimit::refused).sum();
    }

    /** Writes the file with which {@code --owner} connects from this machine, regardless of ACLs. */
    private void writeOwnerFile() {
        for (ListenerConfig listener : listeners.keySet()) {
            if (listener.protocol() == ListenerConfig.Protocol.GRPC) {
                HostPort at = bound(listener.name());
                HostPort local = at.isWildcard() ? new HostPort("127.0.0.1", at.port()) : at;
                Path caFile = listener.tls() ? certificate.trustFor(listener) : null;
                try {
                    access.owner().write(config.storage().directory(), local.toString(), caFile);
                } catch (IOException e) {
                    LOG.warn(
                            "could not write the owner file, so --owner does not work with this node: {}",
                            e.toString());
                }
                return;
            }
        }
    }

    /** Describes the listeners and their addresses for the log. */
    String describe() {
        List<String> all = new ArrayList<>();
        listeners
                .keySet()
                .forEach(listener ->
                        all.add(listener.name() + " " + bound(listener.name()) + (listener.tls() ? " (TLS)" : "")));
        return String.join(" ", all);
    }

    HostPort bound(String listenerName) {
        for (Map.Entry<ListenerConfig, ClientListener> entry : listeners.entrySet()) {
            if (entry.getKey().name().equals(listenerName)) {
                return entry.getKey().bind().withPort(entry.getValue().port());
            }
        }
        throw new IllegalArgumentException("no listener is called " + listenerName);
    }

    @Override
    public void stop() throws InterruptedException {
        listeners.values().forEach(ClientListener::drain);
        services.endStreams();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(DRAIN_MILLIS);
        for (ClientListener listener : listeners.values()) {
            listener.awaitIdle(Math.max(0, deadline - System.nanoTime()));
        }
        for (ClientListener listener : listeners.values()) {
            listener.close();
        }
    }
}
