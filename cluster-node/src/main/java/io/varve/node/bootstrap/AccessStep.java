// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.Asker;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.access.AccessControl;
import io.varve.node.access.AuditLog;
import io.varve.node.access.Authenticator;
import io.varve.node.access.Founding;
import io.varve.node.access.KafkaEntrance;
import io.varve.node.access.LoginGrpcService;
import io.varve.node.access.OwnerFile;
import io.varve.node.access.Passwords;
import io.varve.node.access.Rights;
import io.varve.node.access.Tokens;
import io.varve.node.api.CallInterceptor;
import io.varve.node.bootstrap.PartitionsStep.ChangeBell;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NetworkConfig;
import io.varve.node.http.NodeHealth;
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

/** Who is let in by the public listeners, and to what. */
final class AccessStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(AccessStep.class);
    private static final String COMPONENT = "access";
    private static final Duration DATES_LOOK = Duration.ofSeconds(1);
    private static final long FOUNDING_PAUSE_MILLIS = 100;

    private final NetworkConfig network;
    private final MetadataStep metadata;
    private final ControllerStep controller;
    private final CertificateStep certificate;
    private final NodeHealth health;
    private final SteadyTimer timer;
    private final OwnerFile owner = OwnerFile.draw();
    private final Tokens tokens = new Tokens(System::nanoTime);
    private final LongAdder unchecked = new LongAdder();
    private final AtomicReference<SecurityImage> seen = new AtomicReference<>();
    private final ChangeBell changes;
    private @Nullable AccessControl control;
    private @Nullable Passwords passwords;

    AccessStep(
            NetworkConfig network,
            MetadataStep metadata,
            ControllerStep controller,
            CertificateStep certificate,
            ChangeBell changes,
            NodeHealth health,
            TaskWatch tasks) {
        this.network = network;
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
        Founding founding;
        try {
            founding = new Founding(network, source.image());
        } catch (IllegalArgumentException e) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    "admin.file: " + e.getMessage(),
                    "its first line is NAME:PASSWORD of the first administrator",
                    e);
        }
        AuditLog audit = new AuditLog();
        control =
                new AccessControl(source::image, founding.isBornSecure() ? AccessMode.ENFORCE : AccessMode.OFF, audit);
        passwords = new Passwords(this::image, audit, System::nanoTime);
        changes.listen(this::imageChanged);
        imageChanged();
        if (network.listeners().stream().anyMatch(ListenerConfig::tls)) {
            timer.every("ending streams whose certificate has expired", DATES_LOOK, this::endWhatIsVoid);
        }
        if (founding.isBornSecure()) {
            health.report(COMPONENT, "STARTING", "the new cluster gets its rules when all voters have registered");
        }
        found(founding);
    }

    private SecurityImage image() {
        return metadata.source().image().security();
    }

    private void imageChanged() {
        SecurityImage now = image();
        if (seen.getAndSet(now) != now) {
            later(this::endWhatIsVoid, 0);
        }
    }

    private void endWhatIsVoid() {
        certificate.forPeers().revocations().update(image().revoked());
        control().calls().endWhatIsVoid();
    }

    private void found(Founding founding) {
        Optional<CommandBody.OfSecurity> next = founding.next(image());
        if (next.isEmpty()) {
            health.clear(COMPONENT);
            return;
        }
        CompletableFuture<Void> asked = metadata.source().image().featureLevel() < FeatureRange.ACCESS
                ? CompletableFuture.completedFuture(null)
                : controller
                        .controller()
                        .change(Asker.CLUSTER, next.get())
                        .thenRun(() ->
                                control().audit().changed(Rights.ALL, next.get().toString()));
        // What counts is the image: another node may have been faster.
        var unused = asked.whenComplete((done, failure) -> later(() -> found(founding), FOUNDING_PAUSE_MILLIS));
    }

    private void later(Runnable task, long millis) {
        try {
            var unused = timer.schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("a change of users or rules came while the node stops");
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

    /** Calls that were to judge each thing by themselves, and answered without a look at who asks. */
    long unchecked() {
        return unchecked.sum();
    }

    private Authenticator authenticator() {
        return new Authenticator(Objects.requireNonNull(passwords), tokens, certificate.ofClients(), owner, control());
    }

    Tokens tokens() {
        return tokens;
    }

    LoginGrpcService logins() {
        return new LoginGrpcService(Objects.requireNonNull(passwords), tokens);
    }

    KafkaEntrance forKafka() {
        return new KafkaEntrance(
                Objects.requireNonNull(passwords), control(), controller.controller(), authenticator());
    }

    CallInterceptor.Gate gate() {
        return new CallInterceptor.Gate(authenticator(), control(), unchecked);
    }

    @Override
    public void stop() {
        timer.shutdownNow();
        if (passwords != null) {
            passwords.close();
        }
    }
}
