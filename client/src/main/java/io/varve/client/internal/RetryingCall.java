// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.MethodDescriptor;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.transport.CallFailure;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A unary call that is retried across nodes until the request timeout. After a retriable failure it tries the next node immediately, and it
 * backs off when all have failed. An idempotent request is hedged: if a node is slow, the next one is tried in parallel, and the first
 * response wins. An unknown topic is retried only for {@link Cluster#UNKNOWN_TOPIC_GRACE}. <i>Thread-safe.</i>
 */
final class RetryingCall<Q, R> {
    private static final long HEDGE_DELAY_NANOS = 250_000_000;
    private static final Backoff PAUSES = Backoff.upToMillis(250);
    private static final Set<String> CONNECTION_ERRORS =
            Set.of("NETWORK_EXCEPTION", "REQUEST_TIMED_OUT", TlsFailures.REASON);

    /** When a request may be sent again. */
    enum Repeat {
        /** Even while an earlier attempt is in flight. */
        ANY_TIME,
        IF_NOT_APPLIED,
        /** As {@link #IF_NOT_APPLIED}, but the caller retries an unknown outcome, so a fenced node is not waited for. */
        BY_CALLER
    }

    private final Connections connections;
    private final Failovers failovers;
    private final NodeChoice choice;
    private final Timer timer;
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Repeat repeat;
    private final boolean repeatable;
    private final long timeoutNanos;
    private final long deadlineNanos;
    private final CompletableFuture<R> future = new CompletableFuture<>();

    // All guarded by this.
    private final Set<NodeAddress> triedThisRound = new HashSet<>();
    private final Set<NodeAddress> pending = new HashSet<>();
    private final Map<NodeAddress, ErrorDetails> failures = new LinkedHashMap<>();
    private @Nullable ErrorDetails lastNodeError;
    private int rounds = 1;
    private boolean paused;
    private boolean graceBegan;
    private boolean graceOver;

    RetryingCall(
            Connections connections,
            NodeChoice choice,
            Failovers failovers,
            Timer timer,
            MethodDescriptor<Q, R> method,
            Q request,
            Repeat repeat,
            long timeoutNanos) {
        this.connections = connections;
        this.choice = choice;
        this.timer = timer;
        this.method = method;
        this.request = request;
        this.failovers = failovers;
        this.repeat = repeat;
        this.repeatable = repeat == Repeat.ANY_TIME;
        this.timeoutNanos = timeoutNanos;
        this.deadlineNanos = System.nanoTime() + timeoutNanos;
    }

    CompletableFuture<R> start() {
        next();
        return future;
    }

    /** Asks a node that was not asked in this round. */
    private void next() {
        NodeAddress address = null;
        synchronized (this) {
            if (future.isDone() || paused) {
                return;
            }
            for (NodeAddress candidate : choice.inOrder()) {
                if (!pending.contains(candidate) && triedThisRound.add(candidate)) {
                    address = candidate;
                    pending.add(candidate);
                    break;
                }
            }
            if (address == null) {
                // A silent node must not keep those that refused from being asked again.
                if (pending.isEmpty() || (repeatable && !pending.containsAll(triedThisRound))) {
                    pause();
                }
                return;
            }
        }
        try {
            ask(address);
        } catch (RuntimeException | Error e) { // Otherwise the future would never complete.
            future.completeExceptionally(e);
        }
    }

    private void ask(NodeAddress address) {
        long left = Math.max(1_000_000, deadlineNanos - System.nanoTime());
        // A healthy node may have forwarded the request to the fenced one.
        CompletableFuture<R> attempt = failovers.guard(
                connections.ask(address, method, request, left),
                fenced -> repeatable || (repeat == Repeat.BY_CALLER && fenced.equals(address)));
        attempt.whenComplete((answer, failure) -> {
            try {
                if (answer != null) {
                    choice.answered(address);
                    future.complete(answer);
                } else {
                    failed(address, Errors.of(failure, what(address)));
                }
            } catch (RuntimeException | Error e) {
                future.completeExceptionally(e);
            }
        });
        if (repeatable) {
            timer.after(HEDGE_DELAY_NANOS, () -> hedge(address, attempt));
        }
    }

    /** Tries the next node in parallel if the attempt is still in flight. */
    private void hedge(NodeAddress address, CompletableFuture<R> attempt) {
        synchronized (this) {
            if (future.isDone() || attempt.isDone()) {
                return;
            }
            failures.computeIfPresent(address, (same, earlier) -> isRefusal(earlier) ? null : earlier);
        }
        choice.failed(address);
        next();
    }

    private void failed(NodeAddress address, ErrorDetails error) {
        boolean contactLost = CONNECTION_ERRORS.contains(error.reason());
        if (contactLost && !Failovers.caused(error)) {
            choice.failed(address);
        }
        boolean again = error.retriable() && (repeatable || error.outcome() == Outcome.NOT_APPLIED);
        synchronized (this) {
            pending.remove(address);
            if (repeatable && Failovers.caused(error)) {
                triedThisRound.remove(address);
                rounds = 1;
            } else if (!contactLost) {
                lastNodeError = error;
            } else if (!error.reason().equals("REQUEST_TIMED_OUT") || !failures.containsKey(address)) {
                // A timeout does not replace an earlier failure, which is more informative.
                failures.put(address, error);
            }
            if (again && error.code() == ErrorCode.NOT_FOUND) {
                again = !graceOver;
                if (!graceBegan) {
                    graceBegan = true;
                    timer.after(Cluster.UNKNOWN_TOPIC_GRACE.toNanos(), this::endGrace);
                }
            }
            if (!again && contactLost && lastNodeError != null) {
                // The lost connection decides the outcome, but the earlier refusal explains more.
                error = error.withMessage(lastNodeError.message() + "; then " + error.message());
            }
        }
        if (!again) {
            future.completeExceptionally(Exceptions.of(error));
        } else {
            next();
        }
    }

    /** Stops retrying an unknown topic. A change that is still in flight must be waited for, since it may succeed. */
    private synchronized void endGrace() {
        graceOver = true;
        if (lastNodeError != null && lastNodeError.code() == ErrorCode.NOT_FOUND && (repeatable || pending.isEmpty())) {
            future.completeExceptionally(Exceptions.of(lastNodeError));
        }
    }

    /** Backs off before the next round, or gives up, after every node has been tried. The caller holds the lock. */
    private void pause() {
        if (pending.isEmpty()
                && failures.keySet().containsAll(triedThisRound)
                && failures.values().stream().allMatch(e -> e.reason().equals(TlsFailures.REASON))) {
            // TLS failed at every node, and waiting will not fix that.
            future.completeExceptionally(
                    Exceptions.of(failures.values().iterator().next()));
            return;
        }
        long pause = PAUSES.nanos(rounds, ThreadLocalRandom.current().nextLong());
        if (System.nanoTime() + pause >= deadlineNanos) {
            if (pending.isEmpty()) {
                future.completeExceptionally(Exceptions.of(finalError()));
            }
            return;
        }
        paused = true;
        rounds++;
        timer.after(pause, this::nextRound);
    }

    private void nextRound() {
        synchronized (this) {
            paused = false;
            triedThisRound.retainAll(pending);
        }
        next();
    }

    private ErrorDetails finalError() {
        long ms = timeoutNanos / 1_000_000;
        ErrorDetails nodeError = lastNodeError;
        if (nodeError != null) {
            // An error from a reachable node is more informative than connection failures.
            return nodeError.withMessage(nodeError.message() + "; gave up after " + ms + " ms");
        }
        ErrorDetails first = failures.values().iterator().next();
        boolean applied = failures.values().stream().anyMatch(e -> e.outcome() != Outcome.NOT_APPLIED);
        String tried = failures.keySet().stream().map(NodeAddress::toString).collect(Collectors.joining(", "));
        String why = failures.entrySet().stream()
                .map(e -> e.getKey() + ": " + why(e.getKey(), e.getValue()))
                .collect(Collectors.joining("; "));
        return new ErrorDetails(
                first.code(),
                first.reason(),
                failures.size() == 1
                        ? "cannot reach " + tried + " within " + ms + " ms: "
                                + why(failures.keySet().iterator().next(), first)
                        : "cannot reach any of " + failures.size() + " nodes within " + ms + " ms (" + why + ")",
                failures.values().stream().allMatch(RetryingCall::isRefusal)
                        ? "check that a node is running and listening at that address"
                        : "check the address, the network and firewalls, and whether the node is paused or overloaded",
                true,
                applied ? Outcome.INDETERMINATE : Outcome.NOT_APPLIED,
                Map.of("address", tried),
                first.cause());
    }

    private static boolean isRefusal(ErrorDetails error) {
        return error.message().endsWith(CallFailure.REFUSED);
    }

    private String what(NodeAddress address) {
        return method.getBareMethodName() + " at " + address;
    }

    private String why(NodeAddress address, ErrorDetails error) {
        String message = error.message();
        String rest = message.startsWith(what(address))
                ? message.substring(what(address).length()).trim()
                : message;
        return rest.startsWith("failed: ") ? rest.substring("failed: ".length()) : rest;
    }
}
