// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import io.varve.client.Credentials;
import io.varve.client.Tls;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/** A bean of this type replaces the properties {@code varve.bootstrap}, {@code varve.tls} and {@code varve.login}. */
public interface VarveConnectionDetails extends ConnectionDetails {
    /** Returns the comma-separated addresses of gRPC listeners. */
    String getBootstrap();

    /** Returns the TLS configuration, or null for unencrypted connections. */
    default @Nullable Tls getTls() {
        return null;
    }

    /** Returns the credentials, or null to connect without any. */
    default @Nullable Credentials getCredentials() {
        return null;
    }
}
