// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.SecurityConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.NodeCertificate;
import io.varve.transport.CertificateNames;
import io.varve.transport.ClientCertificates;
import io.varve.transport.PeerTls;
import io.varve.transport.Revocations;
import io.varve.transport.ServerCertificate;
import io.varve.transport.TlsFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Loads this node's TLS certificates and trusted CAs, and reloads replaced files without a restart. */
final class CertificateStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateStep.class);
    private static final String COMPONENT = "certificate";
    private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(10);
    private static final Duration WARN_AHEAD_MAX = Duration.ofDays(30);

    /** Issuers usually renew when a third of the lifetime is left, so a warning in the last fifth means that renewal is overdue. */
    private static final int WARN_LIFETIME_DIVISOR = 5;

    private static final long STOP_SECONDS = 10;

    private final NodeConfig config;
    private final SecurityConfig security;
    private final NodeHealth health;
    private final SteadyTimer timer; // dedicated, because the files may be on a disk that hangs
    private final Map<Path, ServerCertificate> forClients = new LinkedHashMap<>(); // by directory; filled at the start
    private final ClientCertificates ofClients;
    private @Nullable PeerTls forPeers;
    private volatile String problem = ""; // volatile: written by the timer, read by any thread
    private volatile boolean isCaExpiring; // volatile: the same

    CertificateStep(NodeConfig config, NodeHealth health, TaskWatch tasks) {
        this.config = config;
        this.security = config.security();
        this.health = health;
        this.ofClients = new ClientCertificates(security.tlsDirectory());
        this.timer = new SteadyTimer("certificates", tasks);
    }

    @Override
    public String name() {
        return COMPONENT;
    }

    @Override
    public void start() throws StartFailure {
        Map<Path, Set<String>> clientHosts = hostsForClients();
        try {
            forPeers = PeerTls.open(
                    security.peerTls(),
                    security.tlsDirectory(),
                    config.identity().id(),
                    hostsForPeers());
            for (var one : clientHosts.entrySet()) {
                forClients.put(one.getKey(), ServerCertificate.read(one.getKey(), one.getValue()));
            }
        } catch (TlsFileException e) {
            throw new StartFailure(
                    Reason.CERTIFICATE_UNUSABLE,
                    String.valueOf(e.getMessage()),
                    e.getCause() instanceof NoSuchFileException ? creationHint(clientHosts) : e.hint(),
                    e);
        }
        Stream.concat(Stream.of(security.tlsDirectory()), clientHosts.keySet().stream())
                .distinct()
                .forEach(directory -> warnIfWorldReadable(directory.resolve(ServerCertificate.KEY_FILE)));
        reload();
        timer.every("reloading certificates", RELOAD_INTERVAL, this::reload);
    }

    private String creationHint(Map<Path, Set<String>> clientHosts) {
        Set<String> hosts = hostsForPeers();
        clientHosts.values().forEach(hosts::addAll);
        return ("run varve cert ca once for the cluster, then varve cert node %d --names %s, and copy the"
                        + " node's files to %s")
                .formatted(config.identity().id(), String.join(",", hosts), security.tlsDirectory());
    }

    private Set<String> hostsForPeers() {
        Set<String> hosts =
                new TreeSet<>(Set.of(config.network().peerAdvertised().host()));
        config.quorum()
                .voter(config.identity().id())
                .ifPresent(voter -> hosts.add(voter.raft().host()));
        return hosts;
    }

    /** Returns the host names that each certificate must cover, by the certificate's directory. */
    private Map<Path, Set<String>> hostsForClients() {
        Map<Path, Set<String>> hosts = new LinkedHashMap<>();
        if (security.isOn()) {
            hosts.put(security.tlsDirectory(), new TreeSet<>()); // for HTTP
        }
        for (ListenerConfig listener : config.network().listeners()) {
            if (listener.tls()) {
                Set<String> names = hosts.computeIfAbsent(directory(listener), d -> new TreeSet<>());
                // MQTT clients are never told the bind address, which is only the default of the advertised one.
                if (listener.protocol().isAdvertised() || !listener.advertised().equals(listener.bind())) {
                    names.add(listener.advertised().host());
                }
            }
        }
        return hosts;
    }

    private Path directory(ListenerConfig listener) {
        return Objects.requireNonNullElse(listener.tlsDirectory(), security.tlsDirectory());
    }

    private static void warnIfWorldReadable(Path key) {
        try {
            if (Files.exists(key) && Files.getPosixFilePermissions(key).contains(PosixFilePermission.OTHERS_READ)) {
                LOG.warn(
                        "the private key {} is readable by every user of this machine; restrict it with chmod o-r",
                        key);
            }
        } catch (IOException e) {
            LOG.debug("could not read the permissions of {}", key, e);
        }
    }

    private void reload() {
        try {
            // The peer certificate is reloaded first, so that a certificate that other nodes would reject is not
            // presented to clients either.
            boolean changed = forPeers().reload();
            for (ServerCertificate certificate : forClients.values()) {
                changed |= certificate.reload();
            }
            ofClients.reload();
            if (changed) {
                LOG.info("reloaded the TLS certificates; new connections use them");
            }
        } catch (TlsFileException e) {
            report(true, e.getMessage() + "; the previous certificate files stay in use (" + e.hint() + ")");
            return;
        }
        checkValidity();
    }

    private void checkValidity() {
        List<X509Certificate> all = chains().flatMap(List::stream).toList();
        Instant now = Instant.now();
        Optional<Instant> expiry = nearExpiry(inUse(), now);
        if (all.stream().anyMatch(forPeers().revocations()::has)) {
            report(
                    true,
                    "the node's certificate is revoked; replace its files, which the node reloads without a restart");
        } else if (expiry.isEmpty()) {
            problem = "";
            isCaExpiring = false;
            health.clear(COMPONENT);
        } else {
            Instant end = expiry.get();
            boolean isCa = !expiry.equals(nearExpiry(all, now));
            String message = isCa
                    ? "the CA of the node's certificate %s on %s, after which many clients refuse the certificate; replace"
                            + " the CA as docs/security.md describes"
                    : "the node's certificate %s on %s, after which connections fail; replace its files, which the"
                            + " node reloads without a restart";
            report(now.isAfter(end), message.formatted(now.isAfter(end) ? "expired" : "expires", end), isCa);
        }
    }

    /** Returns the certificates that this node presents, and the CAs that have issued them. */
    private List<X509Certificate> inUse() {
        return chains().flatMap(chain -> Stream.concat(chain.stream(), ofClients.issuerOf(chain).stream()))
                .toList();
    }

    boolean isExpiring() {
        return nearExpiry(inUse(), Instant.now()).isPresent();
    }

    /** Returns the time until the first certificate in use expires, or infinity without TLS. */
    double secondsLeft() {
        Instant now = Instant.now();
        return inUse().stream()
                .mapToDouble(one ->
                        Duration.between(now, one.getNotAfter().toInstant()).toSeconds())
                .min()
                .orElse(Double.POSITIVE_INFINITY);
    }

    /** Returns the earliest expiry among the certificates that are due for a warning, or empty if none is. */
    static Optional<Instant> nearExpiry(List<X509Certificate> certificates, Instant now) {
        return certificates.stream()
                .filter(one -> !now.isBefore(warnFrom(one)))
                .map(one -> one.getNotAfter().toInstant())
                .min(Comparator.naturalOrder());
    }

    private static Instant warnFrom(X509Certificate certificate) {
        Instant end = certificate.getNotAfter().toInstant();
        Duration share =
                Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(WARN_LIFETIME_DIVISOR);
        return end.minus(share.compareTo(WARN_AHEAD_MAX) < 0 ? share : WARN_AHEAD_MAX);
    }

    private void report(boolean isError, String message) {
        report(isError, message, false);
    }

    private void report(boolean isError, String message, boolean isCa) {
        isCaExpiring = isCa;
        if (!message.equals(problem)) {
            LOG.atLevel(isError ? Level.ERROR : Level.WARN).log("{}", message);
        }
        problem = message;
        health.warn(COMPONENT, isError ? HealthReason.CERTIFICATE_PROBLEM : HealthReason.CERTIFICATE_EXPIRING, message);
    }

    /** Returns the certificate chains that this node presents, beginning with the one for other nodes. */
    private Stream<List<X509Certificate>> chains() {
        return Stream.concat(
                        Stream.of(forPeers().chain()),
                        forClients.values().stream().map(ServerCertificate::chain))
                .filter(chain -> !chain.isEmpty());
    }

    NodeCertificate describe() {
        var description = NodeCertificate.newBuilder()
                .setNodeId(config.identity().id())
                .setPeerTls(security.peerTls().name().toLowerCase(Locale.ROOT))
                .setCaExpiring(isCaExpiring)
                .addAllTrusted(ofClients.trusted())
                .setProblem(problem.isEmpty() ? forPeers().refusal(true) : problem);
        chains().findFirst()
                .ifPresent(chain -> description
                        .setSerial(Revocations.serial(chain.get(0)))
                        .setHosts(CertificateNames.of(chain.get(0)).hosts())
                        .setNotAfterMs(chain.get(0).getNotAfter().toInstant().toEpochMilli())
                        .setIssuer(CertificateNames.issuer(chain)));
        return description.build();
    }

    /** Returns the listener's certificate, or null if it does not use TLS. */
    @Nullable
    ServerCertificate of(ListenerConfig listener) {
        return listener.tls() ? forClients.get(directory(listener)) : null;
    }

    /** Returns the file with which a local client can verify the certificate of a TLS listener. */
    Path trustFor(ListenerConfig listener) {
        Path caFile = directory(listener).resolve(PeerTls.AUTHORITIES_FILE);
        return Files.exists(caFile) ? caFile : caFile.resolveSibling(ServerCertificate.CERTIFICATE_FILE);
    }

    /** Returns the certificate of the HTTP port, or null if it does not use TLS. */
    @Nullable
    ServerCertificate forHttp() {
        return security.isOn() ? forClients.get(security.tlsDirectory()) : null;
    }

    ClientCertificates ofClients() {
        return ofClients;
    }

    PeerTls forPeers() {
        return Objects.requireNonNull(forPeers);
    }

    @Override
    public void stop() throws InterruptedException {
        timer.shutdownNow();
        timer.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    }
}
