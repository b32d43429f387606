// SPDX-License-Identifier: Apache-2.0
package io.varve.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.proto.SecretFile;
import io.varve.transport.ServerCertificate;
import java.nio.file.Path;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * The TLS certificate and the bearer token of the HTTP port with {@code security: on}. <i>Thread-safe.</i>
 *
 * @param tokenFile is read for each request, so that it can be replaced; if it is null, no client may read the metrics
 */
public record HttpSecurity(
        ServerCertificate certificate, @Nullable Path tokenFile) {

    private static final String BEARER = "Bearer ";

    /** Throws IllegalArgumentException if the file has no token. */
    public HttpSecurity {
        if (tokenFile != null && SecretFile.firstLine(tokenFile).isBlank()) {
            throw new IllegalArgumentException("the first line of " + tokenFile + " is blank");
        }
    }

    boolean isToken(@Nullable String authorization) {
        if (tokenFile == null
                || authorization == null
                || !authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return false;
        }
        try {
            byte[] token = SecretFile.firstLine(tokenFile).strip().getBytes(UTF_8);
            return token.length > 0
                    && MessageDigest.isEqual(
                            authorization.substring(BEARER.length()).strip().getBytes(UTF_8), token);
        } catch (IllegalArgumentException e) {
            return false; // The file is unreadable, perhaps while it is being replaced.
        }
    }
}
