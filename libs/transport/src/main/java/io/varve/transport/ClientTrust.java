// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Whose certificates a client believes. *Immutable.* */
public final class ClientTrust {
    private final SslContext context;

    private final List<PemFile> files; // the authorities, then perhaps a certificate and its key

    private final @Nullable Revocations revocations; // only between nodes

    private final @Nullable Supplier<ClientTrust> source; // renews it in place of files

    private ClientTrust(SslContextBuilder builder, List<PemFile> files) {
        this(builder, files, null);
    }

    private ClientTrust(SslContextBuilder builder, List<PemFile> files, @Nullable Revocations revocations) {
        this.revocations = revocations;
        this.context = TlsEngine.forGrpc(builder);
        this.files = List.copyOf(files);
        this.source = null;
    }

    private ClientTrust(Supplier<ClientTrust> source) {
        this.revocations = null;
        this.context = source.get().context;
        this.files = List.of();
        this.source = source;
    }

    /** Returns the source's current trust, which is {@link #renewed} when the source returns another. */
    public static ClientTrust following(Supplier<ClientTrust> source) {
        return new ClientTrust(source);
    }

    /** Returns the trust of initialized factories, such as those of a key store. */
    public static ClientTrust of(TrustManagerFactory trust, @Nullable KeyManagerFactory keys) {
        if (!(trust.getTrustManagers()[0] instanceof X509ExtendedTrustManager manager)) {
            throw new IllegalArgumentException(
                    "the trust manager cannot check host names: use an X509ExtendedTrustManager");
        }
        ServerTrustCheck check = new ServerTrustCheck(manager, "the trust store");
        return new ClientTrust(SslContextBuilder.forClient().trustManager(check).keyManager(keys), List.of());
    }

    /** Those that an authority in this file signed, and those in it. */
    public static ClientTrust of(Path file) throws TlsFileException {
        return of(List.of(PemFile.read(file)));
    }

    /** The same of a client that shows a certificate. */
    public static ClientTrust of(Path authorities, Path certificate, Path key) throws TlsFileException {
        return of(List.of(PemFile.read(authorities), PemFile.read(certificate), PemFile.read(key)));
    }

    private static ClientTrust of(List<PemFile> files) throws TlsFileException {
        SslContextBuilder builder = SslContextBuilder.forClient().trustManager(trusting(files.get(0)));
        if (files.size() > 1) {
            TlsIdentity own = TlsIdentity.of(files.get(1), files.get(2));
            builder.keyManager(own.key(), own.chain());
        }
        return new ClientTrust(builder, files);
    }

    static ClientTrust of(X509ExtendedTrustManager trusting, X509ExtendedKeyManager keys, Revocations revocations) {
        return new ClientTrust(
                SslContextBuilder.forClient().trustManager(trusting).keyManager(keys), List.of(), revocations);
    }

    /** Those that this Java trusts, as a browser would. */
    public static ClientTrust ofSystem() {
        return new ClientTrust(
                SslContextBuilder.forClient().trustManager(trusting(null, "the JVM's default trust store")), List.of());
    }

    /** The same for a node on this machine, whose certificate has the names by which others reach it. */
    public ClientTrust forAnyName() {
        try {
            return files.isEmpty()
                    ? this
                    : new ClientTrust(
                            SslContextBuilder.forClient()
                                    .trustManager(trusting(files.get(0)).forAnyName()),
                            List.of());
        } catch (TlsFileException e) {
            throw new IllegalStateException("certificates that were parsed before can no longer be parsed", e);
        }
    }

    /** What its files say now; empty if they are as they were. */
    public Optional<ClientTrust> renewed() throws TlsFileException {
        if (source != null) {
            return Optional.of(following(source)).filter(next -> !next.context.equals(context));
        }
        List<PemFile> now = new ArrayList<>();
        boolean isSame = true;
        for (PemFile before : files) {
            PemFile file = PemFile.read(before.path());
            isSame &= file.hasBytesOf(before);
            now.add(file);
        }
        return isSame ? Optional.empty() : Optional.of(of(now));
    }

    static ServerTrustCheck trusting(PemFile file) throws TlsFileException {
        try {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            int number = 0;
            for (X509Certificate authority : file.certificates()) {
                authorities.setCertificateEntry("authority-" + number++, authority);
            }
            return trusting(authorities, file.path().toString());
        } catch (TlsFileException e) {
            throw e;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("this JVM cannot create an in-memory key store", e);
        }
    }

    private static ServerTrustCheck trusting(@Nullable KeyStore authorities, String named) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(authorities);
            return new ServerTrustCheck((X509ExtendedTrustManager) factory.getTrustManagers()[0], named);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }

    @Nullable
    Revocations revocations() {
        return revocations;
    }

    SslContext context() {
        return context;
    }
}
