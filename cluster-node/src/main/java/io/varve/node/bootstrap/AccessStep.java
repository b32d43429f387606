// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.oidc.OidcProvider;
import io.varve.broker.oidc.OidcSettings;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.OwnerFile;
import io.varve.broker.security.Passwords;
import io.varve.grpc.PublicServices;
import io.varve.grpc.call.CallInterceptor;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.bootstrap.PartitionsStep.ChangeNotifier;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.CertificateKeys;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets up authentication and authorization for the client listeners. */
final class AccessStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(AccessStep.class);
    private static final String COMPONENT = "access";
    private static final String PROVIDER = "oidc";
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final long SETUP_RETRY_MILLIS = 100;

    private final NodeConfig config;
    private final MetadataStep metadata;
    private final ControllerStep controller;
    private final CertificateStep certificate;
    private final NodeHealth health;
    private final SteadyTimer timer;
    private final OwnerFile owner = OwnerFile.draw();
    private final LongAdder unchecked = new LongAdder();
    private final AtomicReference<SecurityImage> seen = new AtomicReference<>();
    private final ChangeNotifier changes;
    private @Nullable AccessControl control;
    private @Nullable Passwords passwords;
    private @Nullable OidcProvider provider;
    private @Nullable Authentication authentication;

    AccessStep(
            NodeConfig config,
            MetadataStep metadata,
            ControllerStep controller,
            CertificateStep certificate,
            ChangeNotifier changes,
            NodeHealth health,
            TaskWatch tasks) {
        this.config = config;
        this.metadata = metadata;
        this.controller = controller;
        this.certificate = certificate;
        this.changes = changes;
        this.health = health;
        this.timer = new SteadyTimer(COMPONENT, tasks);
    }

    @Override
    public String name() {
        return COMPONENT;
    }

    @Override
    public void start() throws StartFailure {
        var source = metadata.source();
        InitialSecurity initial;
        try {
            initial = new InitialSecurity(config, source.image());
        } catch (IllegalArgumentException e) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    "admin.file: " + e.getMessage(),
                    "write the first super user as NAME:PASSWORD on the first line of the file",
                    e);
        }
        AuditLog audit = new AuditLog();
        control = new AccessControl(
                source::image, initial.firstMode(), initial.openListeners(), audit, controller.clock());
        passwords = new Passwords(this::image, audit, System::nanoTime);
        provider = startProvider();
        authentication = new Authentication(
                passwords,
                certificate.ofClients()::problem,
                owner,
                control,
                provider,
                CertificateKeys.names(config.security()));
        changes.listen(this::imageChanged);
        imageChanged();
        if (provider != null || config.network().listeners().stream().anyMatch(ListenerConfig::tls)) {
            timer.every(
                    "closing streams with expired certificates or tokens",
                    CHECK_INTERVAL,
                    this::closeUnauthorizedCalls);
        }
        if (initial.setsMode()) {
            health.report(
                    COMPONENT, "STARTING", "the cluster stores its first ACL mode once all voters have registered");
        }
        setUp(initial);
    }

    /** The node starts while the provider is down, because passwords and certificates still work. */
    private @Nullable OidcProvider startProvider() throws StartFailure {
        OidcSettings settings = config.security().oidc();
        if (settings == null) {
            return null;
        }
        try {
            OidcProvider started = new OidcProvider(settings, controller.clock()::currentTimeMillis, System::nanoTime);
            started.refreshIfDue();
            timer.every("refreshing the OpenID provider's keys", CHECK_INTERVAL, () -> checkProvider(started));
            return started;
        } catch (IOException e) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    "oidc.ca.file: " + e.getMessage(),
                    "name a file with the certificate of the provider's CA, or remove the setting to use the JVM's trust store",
                    e);
        }
    }

    private void checkProvider(OidcProvider started) {
        started.refreshIfDue();
        health.warnOrClear(PROVIDER, HealthReason.OIDC_PROVIDER_UNAVAILABLE, started.problem());
    }

    private SecurityImage image() {
        return metadata.source().image().security();
    }

    private void imageChanged() {
        SecurityImage now = image();
        if (seen.getAndSet(now) != now) {
            later(this::closeUnauthorizedCalls, 0);
        }
    }

    private void closeUnauthorizedCalls() {
        certificate.forPeers().revocations().update(image().revoked());
        control().calls().endWhatIsVoid();
    }

    private void setUp(InitialSecurity initial) {
        Optional<CommandBody.OfSecurity> next = initial.next(image());
        if (next.isEmpty()) {
            health.clear(COMPONENT);
            return;
        }
        CompletableFuture<Void> submitted = controller
                .controller()
                .by(ClientPrincipal.CLUSTER)
                .change(next.get())
                .thenRun(() ->
                        control().audit().changed(Caller.cluster(), next.get().toString()));
        // The next attempt checks the image instead of this result, because another node may have made the change
        // first.
        var unused = submitted.whenComplete((done, failure) -> later(() -> setUp(initial), SETUP_RETRY_MILLIS));
    }

    private void later(Runnable task, long millis) {
        try {
            var unused = timer.schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("ignoring a change of users or ACLs because the node is shutting down");
        }
    }

    AccessControl control() {
        return Objects.requireNonNull(control);
    }

    CertificateStep certificate() {
        return certificate;
    }

    OwnerFile owner() {
        return owner;
    }

    /** Returns the number of calls that were aborted because their handler responded without checking a permission. */
    long unchecked() {
        return unchecked.sum();
    }

    Authentication authentication() {
        return Objects.requireNonNull(authentication);
    }

    CallInterceptor interceptor(ListenerPolicy listener, PublicServices services, CallObserver observer) {
        return new CallInterceptor(listener, authentication(), unchecked, services.definitions(), observer);
    }

    @Override
    public void stop() {
        timer.shutdownNow();
        if (provider != null) {
            provider.close();
        }
        if (passwords != null) {
            passwords.close();
        }
    }
}
