// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import io.varve.client.Credentials;
import io.varve.client.Secret;
import io.varve.client.Tls;
import io.varve.spring.VarveConnectionDetails;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Converts the properties of the connection, and throws {@link IllegalArgumentException} for unusable ones. */
record PropertiesConnectionDetails(VarveProperties properties) implements VarveConnectionDetails {
    @Override
    public String getBootstrap() {
        return String.join(",", properties.bootstrap());
    }

    @Override
    public @Nullable Tls getTls() {
        Boolean enabled = properties.tls().enabled();
        Path ca = properties.tls().ca();
        Path certificate = properties.tls().certificate();
        Path key = properties.tls().key();
        if (Boolean.FALSE.equals(enabled)) {
            return null;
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

    @Override
    public @Nullable Credentials getCredentials() {
        VarveProperties.Login login = properties.login();
        Path passwordFile = login.passwordFile();
        Path tokenFile = login.accessTokenFile();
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
