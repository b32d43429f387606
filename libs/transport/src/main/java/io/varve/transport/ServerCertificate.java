// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a node shows to whoever connects: `tls.crt` and `tls.key` of a directory, as in a Kubernetes TLS secret. A connection gets
 * what was read last; those that stand are not touched. *Thread-safe.*
 */
public final class ServerCertificate {
    public static final String CERTIFICATE_FILE = "tls.crt";
    public static final String KEY_FILE = "tls.key";

    private final Path directory;
    private final Set<String> hosts;
    private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    private volatile Files files; // written by whoever reads them again, guarded by this

    private record Files(PemFile certificate, PemFile key, List<X509Certificate> chain) {}

    private ServerCertificate(Path directory, Set<String> hosts) throws TlsFileException {
        this.hosts = Set.copyOf(hosts);
        this.directory = directory;
        this.files = load(null);
    }

    /** @param hosts that clients are told: all must be in the certificate */
    public static ServerCertificate read(Path directory, Set<String> hosts) throws TlsFileException {
        return new ServerCertificate(directory, hosts);
    }

    /**
     * Reads the files again.
     *
     * @return whether they have changed
     * @throws TlsFileException if they are unusable; the ones before stay in use
     */
    public synchronized boolean reload() throws TlsFileException {
        Files before = files;
        files = load(before);
        return files != before;
    }

    /** That connections get from now on. */
    public X509Certificate certificate() {
        return chain().get(0);
    }

    /** Whether it is for this name or address. */
    public boolean covers(String host) {
        return CertificateNames.of(certificate()).covers(host);
    }

    /** The same, and those above it. */
    public List<X509Certificate> chain() {
        return files.chain;
    }

    private Files load(@Nullable Files before) throws TlsFileException {
        PemFile certificate = PemFile.read(directory.resolve(CERTIFICATE_FILE));
        PemFile key = PemFile.read(directory.resolve(KEY_FILE));
        if (before != null && certificate.hasBytesOf(before.certificate) && key.hasBytesOf(before.key)) {
            return before;
        }
        TlsIdentity identity = TlsIdentity.of(certificate, key);
        CertificateNames names = CertificateNames.of(identity.certificate());
        for (String host : hosts) {
            if (!names.covers(host)) {
                throw new TlsFileException(
                        "the certificate in " + certificate.path() + " is for " + names.hosts()
                                + ", but clients reach this node as " + host,
                        "issue a certificate that includes this host in --names");
            }
        }
        if (before != null) { // at the start there is no better one to keep
            identity.requireValidNow(certificate.path());
        }
        keys.updateIdentityCredentials(identity.chain().toArray(X509Certificate[]::new), identity.key());
        return new Files(certificate, key, identity.chain());
    }

    /** For a listener that speaks gRPC. */
    SslContext forGrpc() {
        return TlsEngine.forGrpc(ClientCertificates.askedFor(SslContextBuilder.forServer(keys)));
    }

    /** For any other listener. */
    SslContext forFrames() {
        return TlsEngine.build(ClientCertificates.askedFor(SslContextBuilder.forServer(keys)));
    }
}
