// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.config.HostPort;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.http.HttpEndpoint;
import io.varve.node.http.HttpSecurity;
import io.varve.node.metrics.NodeMetrics;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.ServerCertificate;
import io.varve.transport.http.AllowedHosts;
import io.varve.transport.http.HttpHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Starts the HTTP endpoint for health and metrics. It starts early, so that an operator can see why the node is not ready. */
final class HttpStep implements NodeStep {

    private static final String SETTING = "http.bind";

    private final HostPort bind;
    private final AllowedHosts hosts;
    private final @Nullable Path tokenFile;
    private final CertificateStep certificate;
    private final NodeHealth health;
    private final NodeMetrics metrics;
    private final ConnectionBudget budget;
    private @Nullable HttpEndpoint endpoint;

    HttpStep(
            NodeConfig config,
            CertificateStep certificate,
            NodeHealth health,
            NodeMetrics metrics,
            ConnectionBudget budget) {
        this.budget = budget;
        this.bind = config.network().httpBind();
        // An open node has a remote console if a container publishes its port on the host's loopback.
        this.hosts = config.isConsoleRemote() ? AllowedHosts.LOCAL : AllowedHosts.ANY;
        this.tokenFile = config.security().httpTokenFile();
        this.certificate = certificate;
        this.health = health;
        this.metrics = metrics;
    }

    @Override
    public String name() {
        return "http";
    }

    @Override
    public void start() throws StartFailure {
        ServerCertificate serverCertificate = certificate.forHttp();
        HttpSecurity security;
        try {
            security = serverCertificate == null ? null : new HttpSecurity(serverCertificate, tokenFile);
        } catch (IllegalArgumentException e) {
            throw new StartFailure(
                    StartFailure.Reason.INVALID_CONFIG,
                    "http.token.file: " + e.getMessage(),
                    "write the bearer token for /metrics on the first line of the file",
                    e);
        }
        try {
            endpoint = HttpEndpoint.start(
                    Addresses.resolve(SETTING, bind), budget, hosts, security, health, metrics::scrape);
        } catch (IOException e) {
            throw Addresses.failure(SETTING, bind, e);
        }
    }

    /** Installs the handler for all paths other than health and metrics. */
    void serve(HttpHandler console) {
        Objects.requireNonNull(endpoint).serve(console);
    }

    /** Returns the bind address, with the port that was bound. */
    HostPort address() {
        return bind.withPort(Objects.requireNonNull(endpoint).port());
    }

    @Override
    public void stop() {
        if (endpoint != null) {
            endpoint.close();
        }
    }
}
