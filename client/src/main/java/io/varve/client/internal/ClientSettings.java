// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.transport.ClientTrust;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's settings, checked. <i>Immutable.</i>
 */
public record ClientSettings(
        List<NodeAddress> bootstrap, String clientId, String rack, Duration requestTimeout, Access access) {

    /**
     * How it gets in.
     *
     * @param trust whose certificates it believes; null for no TLS
     * @param reloads whether the files of {@code trust} are read again
     * @param login null for nobody in particular
     */
    public record Access(
            @Nullable ClientTrust trust,
            boolean reloads,
            @Nullable Login login) {

        /** Whether requests that any node could answer go to the bootstrap address, because other nodes need a delegated token. */
        boolean onlyBootstrap() {
            return login != null && login.isOwner();
        }
    }

    /**
     * Who it says it is.
     *
     * @param user empty for the owner of a node
     * @param secret the password, or the owner's word; may read a file
     * @param tokens where {@code user}, as a client id, gets access tokens; null for a login at the nodes
     */
    public record Login(
            String user, Supplier<String> secret, @Nullable TokenEndpoint tokens) {
        public boolean isOwner() {
            return user.isEmpty();
        }
    }

    public ClientSettings {
        bootstrap = List.copyOf(bootstrap);
        if (bootstrap.isEmpty()) {
            throw new IllegalArgumentException("no bootstrap address is set: specify at least one host:port");
        }
        Checks.range("requestTimeout (ms)", requestTimeout.toMillis(), 1, 3_600_000L);
    }
}
