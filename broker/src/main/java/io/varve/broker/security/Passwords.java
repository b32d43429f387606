// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.varve.loop.BoundedPool;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.transport.PasswordKeys;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Checks passwords. A check takes milliseconds by design, so two threads of its own run it, and a correct password is cached until its user
 * changes, under a MAC that only this process can compute. Equal concurrent checks share one computation, so a fleet with one user costs
 * one. An unknown user costs the same time as a known one. <i>Thread-safe.</i>
 */
public final class Passwords implements AutoCloseable {

    private static final int THREADS = 2;
    private static final int WAITING_MOST = 1_000;
    private static final int WAITING_OF_AN_ADDRESS = 100;
    private static final int KNOWN_MOST = 10_000;
    private static final int SHARING_MOST = 50_000;
    private static final long FAILURES_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int FAILURES_FREE = 5;
    private static final long SLOW_SECONDS = 1;

    private final Supplier<SecurityImage> image;
    private final AuditLog audit;
    private final LongSupplier nanos;
    private final ThreadPoolExecutor threads;
    private final Multiset<String> waiting = HashMultiset.create(); // guarded by this; computations by address
    private final Map<Attempt, CompletableFuture<Optional<UserImage>>> running = new HashMap<>(); // guarded by this
    private final Semaphore sharing = new Semaphore(SHARING_MOST);

    private final Map<String, Attempt> known = oldestFirst(); // guarded by this; the last success of each user
    private final Map<ClientPrincipal, Failures> failures = oldestFirst(); // guarded by this

    /** @param user as it was when the login arrived, so that no result outlasts a change of the password */
    private record Attempt(String name, SecretBytes code, Optional<UserImage> user) {}

    private record Failures(int count, long sinceNanos) {}

    /** @param nanos a monotonic clock */
    public Passwords(Supplier<SecurityImage> image, AuditLog audit, LongSupplier nanos) {
        this(image, audit, nanos, BoundedPool.of("passwords", THREADS, WAITING_MOST));
    }

    Passwords(Supplier<SecurityImage> image, AuditLog audit, LongSupplier nanos, ThreadPoolExecutor threads) {
        this.image = image;
        this.audit = audit;
        this.nanos = nanos;
        this.threads = threads;
    }

    private static <K, V> Map<K, V> oldestFirst() {
        return new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
                return size() > KNOWN_MOST;
            }
        };
    }

    /** Half of each bound is left for the logins that start at the same moment, and for protocols that cannot pause. */
    synchronized boolean hasRoom(String host) {
        return running.size() < WAITING_MOST / 2 && waiting.count(host) < WAITING_OF_AN_ADDRESS / 2;
    }

    /** Returns the user if the password is correct. Completes on any thread, with {@link RejectedExecutionException} under overload. */
    CompletableFuture<Optional<UserImage>> check(String name, String password, Origin from) {
        Attempt attempt = new Attempt(name, code(name, password), image.get().user(name));
        try {
            return verdict(attempt, password, from.host())
                    .thenCompose(user -> (user.isPresent()
                                    ? turn(name, from)
                                    : failed(name, from, Authentication.WRONG_PASSWORD))
                            .thenApply(now -> user));
        } catch (RejectedExecutionException overload) {
            // A cached password would have passed, so this response reveals a wrong guess too, and is throttled like
            // one.
            count(asker(name, from));
            return turn(name, from).thenCompose(now -> CompletableFuture.failedFuture(overload));
        }
    }

    private synchronized CompletableFuture<Optional<UserImage>> verdict(Attempt attempt, String password, String host) {
        if (attempt.equals(known.get(attempt.name()))) {
            return CompletableFuture.completedFuture(attempt.user());
        }
        CompletableFuture<Optional<UserImage>> shared = running.get(attempt);
        return shared == null ? start(attempt, password, host) : join(shared);
    }

    private synchronized CompletableFuture<Optional<UserImage>> start(Attempt attempt, String password, String host) {
        if (waiting.count(host) >= WAITING_OF_AN_ADDRESS) {
            throw new RejectedExecutionException("too many password checks from " + host + " are waiting");
        }
        var verdict = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return verify(attempt, password);
                    } finally {
                        ended(attempt, host);
                    }
                },
                threads);
        running.put(attempt, verdict);
        waiting.add(host);
        return verdict;
    }

    private synchronized void ended(Attempt attempt, String host) {
        running.remove(attempt);
        waiting.remove(host);
    }

    private CompletableFuture<Optional<UserImage>> join(CompletableFuture<Optional<UserImage>> shared) {
        if (!sharing.tryAcquire()) {
            throw new RejectedExecutionException("too many logins are waiting for a password check");
        }
        return shared.whenComplete((user, failure) -> sharing.release());
    }

    /** Audits and counts a failed login. Completes when the response is due: many failures slow logins down, but lock no user out. */
    CompletableFuture<Void> failed(String name, Origin from, String why) {
        ClientPrincipal who = asker(name, from);
        audit.loginFailed(who.principal(), from, why);
        count(who);
        return turn(name, from);
    }

    private static ClientPrincipal asker(String name, Origin from) {
        return new ClientPrincipal(ClientPrincipal.USER + AclText.shortened(name), from.host());
    }

    /** Completes when the login throttle allows a response. Successes wait too, or the delay would reveal the result. */
    synchronized CompletableFuture<Void> turn(String name, Origin from) {
        Failures lately = failures.get(asker(name, from));
        return lately != null
                        && lately.count() > FAILURES_FREE
                        && nanos.getAsLong() - lately.sinceNanos() <= FAILURES_NANOS
                ? CompletableFuture.runAsync(
                        () -> {}, CompletableFuture.delayedExecutor(SLOW_SECONDS, TimeUnit.SECONDS))
                : CompletableFuture.completedFuture(null);
    }

    private Optional<UserImage> verify(Attempt attempt, String password) {
        String name = attempt.name();
        ScramMechanism mechanism = strongest(name);
        UserImage user = challenge(name, mechanism);
        Verifier verifier = user.verifier(mechanism).orElseThrow();
        if (!verifier(mechanism, password, verifier.salt(), verifier.iterations())
                .storedKey()
                .equals(verifier.storedKey())) {
            return Optional.empty();
        }
        synchronized (this) {
            known.put(name, new Attempt(name, attempt.code(), Optional.of(user)));
        }
        return Optional.of(user);
    }

    /** The mechanism that the node chooses for this user. */
    ScramMechanism strongest(String name) {
        return image.get()
                .user(name)
                .flatMap(user ->
                        user.verifiers().stream().map(Verifier::mechanism).max(Comparator.naturalOrder()))
                .orElse(ScramMechanism.SHA_512);
    }

    /** Returns the user with a verifier of this mechanism, or else a decoy that no password matches. */
    UserImage challenge(String name, ScramMechanism mechanism) {
        SecurityImage now = image.get();
        // Before the first mode there is no secret of the cluster, nor any rule that would hide its users.
        String text = mechanism.word() + name;
        SecretBytes salt = now.isDecided() ? Secrets.code(now.secret(), text) : Secrets.code(text);
        SecretBytes hashOfNothing = SecretBytes.of(new byte[mechanism.keyLength()]);
        return now.user(name)
                .filter(user -> user.verifier(mechanism).isPresent())
                .orElse(new UserImage(
                        name,
                        false,
                        List.of(new Verifier(mechanism, salt, PasswordKeys.ITERATIONS, hashOfNothing, hashOfNothing)),
                        0));
    }

    /** Derives what is stored of a new password. */
    public static List<Verifier> verifiers(String password) {
        return Arrays.stream(ScramMechanism.values())
                .map(mechanism -> verifier(mechanism, password, Secrets.draw(), PasswordKeys.ITERATIONS))
                .toList();
    }

    private static Verifier verifier(ScramMechanism mechanism, String password, SecretBytes salt, int iterations) {
        PasswordKeys keys = PasswordKeys.of(mechanism.digest(), password.toCharArray(), salt.bytes(), iterations);
        return new Verifier(mechanism, salt, iterations, SecretBytes.of(keys.stored()), SecretBytes.of(keys.server()));
    }

    private synchronized void count(ClientPrincipal who) {
        long now = nanos.getAsLong();
        Failures before = failures.remove(who);
        Failures after = before == null || now - before.sinceNanos() > FAILURES_NANOS
                ? new Failures(1, now)
                : new Failures(before.count() + 1, before.sinceNanos());
        failures.put(who, after);
    }

    private static SecretBytes code(String name, String password) {
        return Secrets.code("\0" + name + "\0" + password);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
