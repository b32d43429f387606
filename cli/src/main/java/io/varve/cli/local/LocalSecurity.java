// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.TrustedCas;
import io.varve.cli.cert.CertificateAuthority;
import io.varve.cli.cert.Subject;
import io.varve.cli.profile.Profile;
import io.varve.cli.profile.Profiles;
import io.varve.proto.SecretFile;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The CA, node certificates and administrator's credentials of a local cluster created with {@code --secure}. Confined to one thread.
 *
 * <pre>
 * login/ca.crt, ca.key   the CA
 * login/password         the password of the user {@value #USER}
 * login/admin            NAME:PASSWORD, for admin.file
 * login/http-token       the bearer token for /metrics
 * </pre>
 */
public final class LocalSecurity {
    public static final String USER = "admin";

    private static final int PASSWORD_BYTES = 16;

    private final LocalDirectory local;
    private @Nullable SSLSocketFactory sockets;

    LocalSecurity(LocalDirectory local) {
        this.local = local;
    }

    /** Returns the security files of the cluster in this directory. */
    public static LocalSecurity in(Path directory) {
        return new LocalSecurity(new LocalDirectory(directory));
    }

    private Path login() {
        return local.root().resolve("login");
    }

    public Path caFile() {
        return login().resolve(CertificateAuthority.CERTIFICATE);
    }

    public Path password() {
        return login().resolve("password");
    }

    /** Returns whether the cluster was created with {@code --secure}. */
    public boolean isOn() {
        return Files.exists(caFile());
    }

    /** Creates the credentials and the CA. Call it before the first node is configured. */
    void begin() throws IOException {
        Files.createDirectories(login());
        String password = randomSecret();
        write(password(), password);
        write(login().resolve("admin"), USER + ":" + password);
        write(login().resolve("http-token"), randomSecret());
        CertificateAuthority.create(login());
    }

    /** Returns the security settings for node.yaml. Paths are relative to the node's directory, so that the cluster can be moved. */
    String settings() {
        return isOn() ? "security: on\nadmin.file: ../login/admin\nhttp.token.file: ../login/http-token\n" : "";
    }

    public Profile profile(String bootstrap) {
        return new Profile(bootstrap, caFile().toString(), USER, password().toString(), "", "");
    }

    /** Saves the administrator's profile and returns its name: "local", with a numeric suffix if another cluster uses that name. */
    String saveProfile(Profiles profiles, String bootstrap) throws IOException {
        String name = "local";
        for (int n = 2; profiles.has(name) && !isOwn(profiles.get(name)); n++) {
            name = "local-" + n;
        }
        profiles.put(name, profile(bootstrap));
        return name;
    }

    void deleteProfile(Profiles profiles) throws IOException {
        for (String name : profiles.names()) {
            if (name.matches("local(-\\d+)?") && isOwn(profiles.get(name))) {
                profiles.delete(name);
            }
        }
    }

    private boolean isOwn(Profile profile) {
        return profile.passwordFile().equals(password().toString());
    }

    /** Prepares a request to a node's HTTP port, with TLS and the token if the cluster is secure. */
    HttpURLConnection connect(int port, String path) throws IOException {
        URI uri = URI.create((isOn() ? "https" : "http") + "://127.0.0.1:" + port + path);
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
        if (connection instanceof HttpsURLConnection encrypted) {
            encrypted.setSSLSocketFactory(sockets());
            encrypted.setRequestProperty(
                    "Authorization", "Bearer " + SecretFile.firstLine(login().resolve("http-token")));
        }
        return connection;
    }

    private SSLSocketFactory sockets() throws IOException {
        if (sockets == null) {
            try {
                sockets = TrustedCas.context(caFile()).getSocketFactory();
            } catch (GeneralSecurityException e) {
                throw new IOException(caFile() + " contains no certificate", e);
            }
        }
        return sockets;
    }

    /** Issues a certificate for a formatted node, unless it already has one. */
    void certify(int node) throws IOException {
        Path path = local.data(node).resolve("tls");
        if (!Files.exists(path)) {
            Path issued = login().resolve("node-" + node);
            CertificateAuthority.open(login()).issue(Subject.node(node, List.of("localhost", "127.0.0.1")), issued);
            Files.move(issued, path);
        }
    }

    private static String randomSecret() {
        byte[] random = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    private static void write(Path file, String secret) throws IOException {
        Files.deleteIfExists(file);
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(file, secret + "\n", StandardOpenOption.WRITE);
    }
}
