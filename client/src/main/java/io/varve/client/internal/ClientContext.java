// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.ErrorCode;
import io.varve.client.Subscription;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.errors.InterruptException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The connections, metadata and threads that a client's producers, consumers and admin client share. <i>Thread-safe.</i> */
public final class ClientContext implements AutoCloseable {
    private final ClientSettings settings;
    private final Connections connections;
    private final Timer timer;
    private final Cluster cluster;
    private final ThreadPoolExecutor callbacks;
    private final Spans spans;
    private final Components components = new Components();
    private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> groupCoordinators = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private volatile boolean closed;

    public ClientContext(ClientSettings settings, @Nullable Tracing tracing) {
        this.settings = settings;
        this.spans = new Spans(settings.clientId(), tracing);
        this.timer = new Timer("varve-" + settings.clientId() + "-timer");
        Routes routes = new Routes();
        this.connections = new Connections(settings, routes, timer);
        this.cluster = new Cluster(settings, routes, connections, timer);
        this.callbacks = new ThreadPoolExecutor(
                1,
                1,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Daemons.named("varve-" + settings.clientId() + "-callbacks"),
                // CallerRunsPolicy would discard a callback after close(), and its future would never complete.
                (callback, stopped) -> callback.run());
        callbacks.allowCoreThreadTimeOut(true);
    }

    public ClientSettings settings() {
        return settings;
    }

    public Connections connections() {
        return connections;
    }

    public Timer timer() {
        return timer;
    }

    public Cluster cluster() {
        return cluster;
    }

    public Spans spans() {
        return spans;
    }

    public Components components() {
        return components;
    }

    /** Remembers where an open consumer has found its group's coordinator, for offsets in transactions; 0 forgets it. */
    public void noteGroupCoordinator(String group, int node) {
        groupCoordinators.compute(group, (id, before) -> node == 0 ? null : node);
    }

    /** Returns the node that coordinates a group, or 0 if it is not known. */
    public int groupCoordinator(String group) {
        return groupCoordinators.getOrDefault(group, 0);
    }

    /** Returns the executor that runs the application's callbacks. */
    public ExecutorService callbacks() {
        return callbacks;
    }

    /** Returns a unique thread name for a component of this client. */
    public String threadName(String part) {
        return "varve-" + settings.clientId() + "-" + part + "-" + numbers.incrementAndGet();
    }

    /** Registers a component that is to be closed with the client. */
    public void opened(AutoCloseable part) {
        opened(part, "");
    }

    /** Registers a component that reads for a consumer group or a queue. */
    public void opened(AutoCloseable part, String group) {
        throwIfClosed();
        open.add(part);
        components.opened(part, group);
        ExitHook.opened(part, group);
    }

    /** Leaves the closing of a component to the subscription that owns it. */
    public void disown(AutoCloseable part) {
        open.remove(part);
    }

    public void closed(AutoCloseable part) {
        open.remove(part);
        components.closed(part);
        ExitHook.closed(part);
    }

    public void throwIfClosed() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /** Returns a future that completes on the callback thread, so that application code never runs on an event loop. */
    public <T> CompletableFuture<T> toUser(CompletableFuture<T> answer) {
        CompletableFuture<T> result = new CompletableFuture<>();
        answer.whenCompleteAsync(
                (value, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(asVarveException(failure));
                    } else {
                        result.complete(value);
                    }
                },
                callbacks);
        return result;
    }

    /** Works like {@link #toUser(CompletableFuture)}, and converts the result. If the conversion throws, the future fails. */
    public <T, R> CompletableFuture<R> toUser(CompletableFuture<T> answer, Function<T, R> convert) {
        return toUser(answer.thenApply(convert));
    }

    /** Waits without a timeout, so the future must have a deadline of its own. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            throw interrupted();
        } catch (ExecutionException e) {
            throw asVarveException(e);
        }
    }

    /** Restores the interrupt flag after an InterruptedException, and returns the exception to throw. */
    public static InterruptException interrupted() {
        return interrupted("waiting for a response");
    }

    /** Works like {@link #interrupted()}, and names the interrupted activity in the message. */
    public static InterruptException interrupted(String doing) {
        Thread.currentThread().interrupt();
        return new InterruptException(
                Errors.local(ErrorCode.CANCELLED, "INTERRUPTED", "interrupted while " + doing, ""));
    }

    /** Unwraps the failure of a future, and converts it to the exception that the application sees. */
    public static VarveException asVarveException(Throwable failure) {
        Throwable t = failure;
        while ((t instanceof CompletionException || t instanceof ExecutionException) && t.getCause() != null) {
            t = t.getCause();
        }
        return t instanceof VarveException known ? known : Exceptions.of(Errors.of(t, "the call"));
    }

    /** Runs a close that would wait for the calling thread on a new thread, which keeps the JVM alive. */
    public void closeLater(Runnable close) {
        Thread thread = new Thread(close, threadName("close"));
        thread.setDaemon(false);
        thread.start();
    }

    @Override
    public void close() {
        closed = true;
        Waits.despiteInterrupts(() -> close(true));
    }

    /** @param mayBeInside whether the caller may be a listener, handler or callback, whose component ends only after it returns */
    private void close(boolean mayBeInside) {
        List<RuntimeException> failures = new ArrayList<>();
        // Subscriptions come first, because a listener that is still running may use one of the producers.
        boolean haveEnded = closeParts(Subscription.class::isInstance, failures);
        if (haveEnded || !mayBeInside) {
            haveEnded = closeParts(part -> !(part instanceof Subscription), failures);
        }
        if (haveEnded || !mayBeInside) {
            components.close();
            cluster.close();
            connections.close();
            timer.close();
            callbacks.shutdown();
        } else {
            closeLater(() -> close(false));
        }
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.get(0)::addSuppressed);
            throw failures.get(0);
        }
    }

    /** Closes the matching components, even if one of them throws, and returns whether all have ended. */
    private boolean closeParts(Predicate<AutoCloseable> which, List<RuntimeException> failures) {
        for (AutoCloseable part : open.stream().filter(which).toList()) {
            try {
                part.close();
            } catch (VarveException e) {
                failures.add(e);
            } catch (Exception e) {
                failures.add(new IllegalStateException(
                        "could not close a producer, consumer or subscription of the client", e));
            }
        }
        return open.stream().noneMatch(which);
    }
}
