// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * TLS between the nodes of a cluster: this one shows `tls.crt`, and believes what an authority in `ca.crt` has signed for a node. New files count for new
 * connections, without a restart. *Thread-safe.*
 */
public final class PeerTls {
    public static final String AUTHORITIES_FILE = "ca.crt";

    /** Where a node stands on the way from connections in the clear to encrypted ones, and back. */
    public enum Mode {
        /** Dials in the clear; takes both, as soon as it has a certificate. */
        PLAIN,
        /** Dials with TLS; takes both. */
        MIXED,
        /** TLS, and nothing else. */
        STRICT
    }

    private final Mode mode;
    private final Path directory;
    private final int node;
    private final Set<String> hosts;
    private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    private final Revocations revocations = new Revocations();
    private final NodeTrust trust = new NodeTrust(revocations);
    private List<PemFile> files = List.of(); // guarded by this; that were read last
    private volatile List<X509Certificate> shown = List.of();
    private volatile String problem = "";

    private PeerTls(Mode mode, Path directory, int node, Set<String> hosts) {
        this.mode = mode;
        this.directory = directory;
        this.node = node;
        this.hosts = Set.copyOf(hosts);
    }

    /**
     * @param node this one's number, which its certificate must name
     * @param hosts by which other nodes reach it: all must be in the certificate
     * @throws TlsFileException if the files are unusable, and the mode needs them
     */
    public static PeerTls open(Mode mode, Path directory, int node, Set<String> hosts) throws TlsFileException {
        PeerTls tls = new PeerTls(mode, directory, node, hosts);
        tls.reload();
        return tls;
    }

    /**
     * Reads the files again.
     *
     * @return whether they have changed
     * @throws TlsFileException if they are unusable; the ones before stay in use. Who has none and needs none is not told: whoever comes with TLS is
     */
    public boolean reload() throws TlsFileException {
        try {
            boolean changed = load();
            problem = "";
            return changed;
        } catch (TlsFileException e) {
            if (mode == Mode.PLAIN && shown.isEmpty()) {
                problem = "this node has no usable certificate for connections between nodes: " + e.getMessage();
                return false;
            }
            throw e;
        }
    }

    private synchronized boolean load() throws TlsFileException {
        PemFile certificate = PemFile.read(directory.resolve(ServerCertificate.CERTIFICATE_FILE));
        PemFile key = PemFile.read(directory.resolve(ServerCertificate.KEY_FILE));
        PemFile authorities = PemFile.read(directory.resolve(AUTHORITIES_FILE));
        if (!files.isEmpty()
                && certificate.hasBytesOf(files.get(0))
                && key.hasBytesOf(files.get(1))
                && authorities.hasBytesOf(files.get(2))) {
            return false;
        }
        TlsIdentity own = TlsIdentity.of(certificate, key);
        X509ExtendedTrustManager trusted = ClientTrust.trusting(authorities);
        X509Certificate[] chain = own.chain().toArray(X509Certificate[]::new);
        check(chain, trusted);
        keys.updateIdentityCredentials(chain, own.key());
        trust.believe(trusted);
        files = List.of(certificate, key, authorities);
        shown = own.chain();
        return true;
    }

    /** What the other nodes would find out, each by itself. */
    private void check(X509Certificate[] chain, X509ExtendedTrustManager trusted) throws TlsFileException {
        Path file = directory.resolve(ServerCertificate.CERTIFICATE_FILE);
        CertificateNames names = CertificateNames.of(chain[0]);
        Set<String> wanted = new TreeSet<>(hosts);
        if (names.node().equals(OptionalInt.of(node))) { // Its other names are those that clients use.
            wanted.addAll(names.hostList());
        }
        String remedy = "issue one with varve cert node " + node + " --names " + String.join(",", wanted)
                + ", and copy its tls.crt and tls.key to " + directory;
        if (names.node().isEmpty() || names.node().getAsInt() != node) {
            throw new TlsFileException(
                    "the certificate in " + file + " is "
                            + (names.node().isEmpty()
                                    ? "not a node certificate"
                                    : "for node " + names.node().getAsInt())
                            + ", but this is node " + node,
                    remedy);
        }
        for (String host : hosts) {
            if (!names.covers(host)) {
                throw new TlsFileException(
                        "the certificate in " + file + " is for " + names.hosts()
                                + ", but other nodes reach this node as " + host,
                        remedy);
            }
        }
        try {
            trusted.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        } catch (CertificateException e) {
            Instant end = chain[0].getNotAfter().toInstant();
            if (Instant.now().isAfter(end)) {
                throw new TlsFileException("the certificate in " + file + " expired on " + end, remedy, e);
            }
            throw new TlsFileException(
                    "no CA in " + AUTHORITIES_FILE + " can verify the certificate in " + file + ": " + e.getMessage(),
                    "use a certificate and a CA that belong to the same cluster and are both valid today",
                    e);
        }
    }

    /** What other nodes are shown; empty if there is nothing. */
    public List<X509Certificate> chain() {
        return shown;
    }

    public boolean dials() {
        return mode != Mode.PLAIN;
    }

    /** Why a connection that begins so is not taken; empty if it is. */
    public String refusal(boolean withTls) {
        if (withTls) {
            return problem;
        }
        return mode == Mode.STRICT ? "the peer connected without TLS" : "";
    }

    /** For libraries with a TLS of their own. */
    public X509ExtendedKeyManager keys() {
        return keys;
    }

    /** For libraries with a TLS of their own. */
    public X509ExtendedTrustManager trust() {
        return trust;
    }

    /** For channels to other nodes. */
    public Optional<ClientTrust> forChannels() {
        return dials() ? Optional.of(ClientTrust.of(trust, keys, revocations)) : Optional.empty();
    }

    public Revocations revocations() {
        return revocations;
    }

    SslContext forListener() {
        return TlsEngine.forGrpc(SslContextBuilder.forServer(keys)
                .trustManager(trust)
                .clientAuth(ClientAuth.REQUIRE)
                .sessionTimeout(1)); // a resumed session would bring back a certificate that was replaced
    }
}
