// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.Quota;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a quota is set for: a user, a client id, or a client id of a user. <i>Immutable.</i>
 *
 * @param principal {@code User:NAME}, {@link #DEFAULT_USER}, or empty
 * @param clientId an id, {@link #DEFAULT_CLIENT}, or empty
 */
public record QuotaEntity(String principal, String clientId) implements Comparable<QuotaEntity> {

    public static final String DEFAULT_USER = Quota.DEFAULT_PRINCIPAL;
    public static final String DEFAULT_CLIENT = "*";

    private static final Comparator<QuotaEntity> ORDER =
            Comparator.comparing(QuotaEntity::principal).thenComparing(QuotaEntity::clientId);
    private static final Pattern STORED = Pattern.compile("users/([^/]*)/clients/([^/]*)");

    /** The entity's name in the metadata: {@code users/USER/clients/ID}, with URL-encoded names, of which one may be empty. */
    String storedName() {
        return "users/" + URLEncoder.encode(user(), StandardCharsets.UTF_8) + "/clients/"
                + URLEncoder.encode(clientId, StandardCharsets.UTF_8);
    }

    /** Returns empty for a name that this release does not understand. */
    static Optional<QuotaEntity> ofStoredName(String name) {
        Matcher parts = STORED.matcher(name);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            String user = URLDecoder.decode(parts.group(1), StandardCharsets.UTF_8);
            String clientId = URLDecoder.decode(parts.group(2), StandardCharsets.UTF_8);
            return user.isEmpty() && clientId.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new QuotaEntity(user.isEmpty() ? "" : ClientPrincipal.USER + user, clientId));
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    /** The principal without its prefix. */
    public String user() {
        return principal.startsWith(ClientPrincipal.USER)
                ? principal.substring(ClientPrincipal.USER.length())
                : principal;
    }

    @Override
    public int compareTo(QuotaEntity other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        String user = principal.equals(DEFAULT_USER) ? "the default user" : principal;
        String client = clientId.equals(DEFAULT_CLIENT) ? "the default client id" : "client id " + clientId;
        return clientId.isEmpty() ? user : principal.isEmpty() ? client : user + " with " + client;
    }
}
