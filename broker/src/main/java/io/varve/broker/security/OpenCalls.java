// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Limits the open calls of each principal, and ends streams whose credential is no longer valid. <i>Thread-safe.</i> */
public final class OpenCalls {

    static final int MOST = 5_000;

    private final Supplier<SecurityImage> image;
    private final LongSupplier clock;
    private final Function<Credential, String> whyRefused;
    private final Map<String, Integer> counts = new ConcurrentHashMap<>();
    private final Map<Object, Watched> watched = new ConcurrentHashMap<>();
    // The keys of each connection's streams with tokens, so that a renewal does not scan every login of the node.
    private final Map<Object, Set<Object>> renewable = new ConcurrentHashMap<>();

    private record Watched(Credential proof, Consumer<String> end) {}

    /**
     * @param clock milliseconds since 1970
     * @param whyRefused returns why the ACLs do not admit a valid credential, or the empty string
     */
    OpenCalls(Supplier<SecurityImage> image, LongSupplier clock, Function<Credential, String> whyRefused) {
        this.whyRefused = whyRefused;
        this.image = image;
        this.clock = clock;
    }

    /**
     * Returns the action to run once when the call ends. Anonymous clients are not counted, because they share one principal.
     *
     * @throws BrokerException past the limit
     */
    Runnable count(String principal) {
        if (principal.equals(ClientPrincipal.ANONYMOUS)) {
            return () -> {};
        }
        Runnable ended = () -> counts.computeIfPresent(principal, (who, count) -> count == 1 ? null : count - 1);
        int open = counts.merge(principal, 1, Integer::sum);
        if (open > MOST) {
            ended.run();
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    principal + " would have " + open + " open calls on this node, and the limit is " + MOST,
                    "close unused clients, or give each application its own user");
        }
        return ended;
    }

    Runnable watch(Credential proof, Consumer<String> end) {
        return watch(proof, null, end);
    }

    /** @param connection identifies the stream's connection for {@link #renew}; null if the stream cannot be renewed */
    Runnable watch(Credential proof, @Nullable Object connection, Consumer<String> end) {
        if (proof.isForGood()) {
            return () -> {};
        }
        Object key = new Object();
        Watched one = new Watched(proof, end);
        watched.put(key, one);
        endIfVoid(key, one); // a change may have come since the login
        if (connection == null || proof.token() == null) {
            return () -> watched.remove(key);
        }
        renewable.compute(connection, (same, keys) -> {
            Set<Object> all = keys == null ? ConcurrentHashMap.newKeySet() : keys;
            all.add(key);
            return all;
        });
        return () -> {
            watched.remove(key);
            renewable.computeIfPresent(connection, (same, keys) -> keys.remove(key) && keys.isEmpty() ? null : keys);
        };
    }

    /** Lets a connection's streams last until a later token expires. A stream keeps its groups, so those must be the same. */
    void renew(Credential next, Object connection) {
        var token = next.token();
        if (token == null) {
            return;
        }
        renewable.getOrDefault(connection, Set.of()).forEach(key -> {
            Watched one = watched.get(key);
            if (one == null) {
                return;
            }
            var old = one.proof().token();
            if (old != null
                    && old.expiresMillis() < token.expiresMillis()
                    && old.principal().equals(token.principal())
                    && old.omitsGroups() == token.omitsGroups()
                    && old.groups().equals(token.groups())) {
                watched.replace(key, one, new Watched(next, one.end()));
            }
        });
    }

    /** Call it after users, roles or ACLs have changed, and periodically for certificates and tokens that expire. */
    public void endWhatIsVoid() {
        watched.forEach(this::endIfVoid);
    }

    String whyVoid(Credential proof) {
        String why = proof.whyVoid(image.get(), clock.getAsLong());
        return why.isEmpty() ? whyRefused.apply(proof) : why;
    }

    private void endIfVoid(Object key, Watched one) {
        String why = whyVoid(one.proof());
        if (!why.isEmpty() && watched.remove(key, one)) {
            one.end().accept(why);
        }
    }
}
