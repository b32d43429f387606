// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.UserImage;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The tokens that this node has issued after a login. Only their hashes are stored. <i>Thread-safe.</i> */
final class Tokens {

    static final Duration LIFETIME = Duration.ofHours(1);
    static final int MOST = 10_000;

    private final LongSupplier nanos;
    private final Map<String, Issued> issued =
            new LinkedHashMap<>(16, 0.75f, true); // guarded by this; the longest unused first

    private record Issued(Credential proof, long untilNanos) {}

    Tokens(LongSupplier nanos) {
        this.nanos = nanos;
    }

    String issue(UserImage proven) {
        return issue(Credential.of(proven));
    }

    synchronized String issue(Credential proof) {
        String token = HexFormat.of().formatHex(Secrets.draw().bytes());
        issued.put(hash(token), new Issued(proof, nanos.getAsLong() + LIFETIME.toNanos()));
        if (issued.size() > MOST) {
            issued.remove(issued.keySet().iterator().next());
        }
        return token;
    }

    synchronized Optional<Credential> find(String token) {
        return Optional.ofNullable(issued.get(hash(token)))
                .filter(found -> found.untilNanos() - nanos.getAsLong() > 0)
                .map(Issued::proof);
    }

    synchronized void revoke(String token) {
        issued.remove(hash(token));
    }

    private static String hash(String token) {
        return HexFormat.of().formatHex(Secrets.code(token).bytes());
    }
}
