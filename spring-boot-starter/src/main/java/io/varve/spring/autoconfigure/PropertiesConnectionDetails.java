// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Credentials;
import io.varve.client.Secret;
import io.varve.client.Tls;
import io.varve.spring.VarveConnectionDetails;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ProviderNotFoundException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.util.ResourceUtils;

/** Converts the properties of the connection, and throws {@link IllegalArgumentException} for unusable ones. */
record PropertiesConnectionDetails(VarveProperties properties, ResourceLoader resources, SslBundles bundles)
        implements VarveConnectionDetails {
    @Override
    public String getBootstrap() {
        return String.join(",", properties.bootstrap());
    }

    @Override
    public @Nullable Tls getTls() {
        Boolean enabled = properties.tls().enabled();
        if (Boolean.FALSE.equals(enabled)) {
            return null;
        }
        String bundle = properties.tls().bundle();
        Path ca = path(properties.tls().ca());
        Path certificate = path(properties.tls().certificate());
        Path key = path(properties.tls().key());
        if (bundle != null && !bundle.isEmpty()) {
            if (ca != null || certificate != null || key != null) {
                throw new IllegalArgumentException("varve.tls.bundle excludes a CA, a certificate and a key");
            }
            return following(bundle);
        }
        if (certificate == null && key == null) {
            return ca != null ? Tls.trust(ca).reload() : enabled != null ? Tls.system() : null;
        }
        if (ca == null || certificate == null || key == null) {
            throw new IllegalArgumentException(
                    "mTLS needs all of varve.tls.ca, varve.tls.certificate and varve.tls.key");
        }
        return Tls.fromPem(ca, certificate, key).reload();
    }

    private Tls following(String bundle) {
        if (!bundles.getBundleNames().contains(bundle)) {
            throw new IllegalArgumentException(
                    "spring.ssl.bundle has no bundle '" + bundle + "', only " + bundles.getBundleNames());
        }
        AtomicReference<Tls> current = new AtomicReference<>(tls(bundles.getBundle(bundle)));
        bundles.addBundleUpdateHandler(bundle, updated -> current.set(tls(updated)));
        return Tls.following(() -> Objects.requireNonNull(current.get()));
    }

    private static Tls tls(SslBundle bundle) {
        SslManagerBundle managers = bundle.getManagers();
        return Tls.fromManagers(managers.getTrustManagerFactory(), managers.getKeyManagerFactory());
    }

    /** Returns the path of a file or else of a resource. One inside a jar has that jar's file system. */
    private @Nullable Path path(@Nullable String location) {
        if (location == null || location.isBlank()) {
            return null;
        }
        Resource resource = new DefaultResourceLoader(resources.getClassLoader()).getResource(location);
        if (!ResourceUtils.isUrl(location) && (Files.exists(Path.of(location)) || !resource.exists())) {
            return Path.of(location);
        }
        try {
            return resource.isFile() ? resource.getFile().toPath() : mounted(resource.getURI());
        } catch (IOException | ProviderNotFoundException e) {
            throw new IllegalArgumentException(location + " is not a file or a resource of the application", e);
        }
    }

    /** The file system stays open, as the jar does for its class loader. */
    private static synchronized Path mounted(URI uri) throws IOException {
        try {
            return Path.of(uri);
        } catch (FileSystemNotFoundException e) {
            return FileSystems.newFileSystem(uri, Map.of()).provider().getPath(uri);
        }
    }

    @Override
    public @Nullable Credentials getCredentials() {
        VarveProperties.Login login = properties.login();
        Path passwordFile = path(login.passwordFile());
        Path tokenFile = path(login.accessTokenFile());
        URI tokenUrl = login.tokenUrl();
        if (login.user().isEmpty() && login.password().isEmpty() && passwordFile == null && tokenUrl == null) {
            return tokenFile == null ? null : Credentials.accessToken(Secret.file(tokenFile));
        }
        if (tokenFile != null) {
            throw new IllegalArgumentException(
                    "varve.login.access-token-file excludes a user, a password and a token URL");
        }
        if (login.user().isEmpty() || login.password().isEmpty() == (passwordFile == null)) {
            throw new IllegalArgumentException(
                    "a login needs varve.login.user, and either varve.login.password or varve.login.password-file");
        }
        Secret secret = passwordFile == null ? Secret.of(login.password()) : Secret.file(passwordFile);
        return tokenUrl == null
                ? Credentials.scram(login.user(), secret)
                : Credentials.clientCredentials(tokenUrl, login.user(), secret, login.scope(), login.audience());
    }
}
