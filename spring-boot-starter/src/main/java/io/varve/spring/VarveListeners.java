// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import io.varve.client.Subscription;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * The application's listeners, by id. They start after all other beans, and stop before them. A method that takes an
 * unknown id throws {@link IllegalArgumentException}. <i>Thread-safe.</i>
 */
public final class VarveListeners implements SmartLifecycle {
    private static final Logger log = LoggerFactory.getLogger(VarveListeners.class);

    private final boolean autoStartup;
    private final Duration drainTimeout;
    private final Map<String, Supplier<Subscription>> factories = new TreeMap<>();
    private final Map<String, Subscription> started = new TreeMap<>();
    private @Nullable KeepAlive keepAlive;

    /** @param drainTimeout how long a stop first waits for the records that a listener has received */
    public VarveListeners(boolean autoStartup, Duration drainTimeout) {
        this.autoStartup = autoStartup;
        this.drainTimeout = drainTimeout;
    }

    /**
     * Adds a subscription that the annotations cannot express, such as a transformation. If the context has already
     * started, also call {@link #start(String)}.
     *
     * @param factory starts a new subscription each time the listener starts
     * @throws IllegalArgumentException if the id is in use
     */
    public synchronized void register(String id, Supplier<Subscription> factory) {
        if (factories.putIfAbsent(id, factory) != null) {
            throw new IllegalArgumentException("two listeners have the id '" + id + "': give one of them another id");
        }
    }

    /** Returns the ids of all listeners, in order. */
    public synchronized Set<String> ids() {
        return Collections.unmodifiableSet(new TreeSet<>(factories.keySet()));
    }

    /** Returns a listener's subscription, which may have ended, or nothing if the listener is stopped. */
    public synchronized Optional<Subscription> subscription(String id) {
        var unused = factory(id);
        return Optional.ofNullable(started.get(id));
    }

    /** Returns the failure that has ended a listener, until the listener is started again or stopped. */
    public Optional<Throwable> failure(String id) {
        try {
            subscription(id).ifPresent(subscription -> subscription.ended().getNow(null));
            return Optional.empty();
        } catch (CompletionException e) {
            return Optional.ofNullable(e.getCause());
        }
    }

    /** Starts a listener that is stopped or has failed. */
    public synchronized void start(String id) {
        if (subscription(id).filter(current -> !current.ended().isDone()).isEmpty()) {
            Subscription subscription = factory(id).get();
            started.put(id, subscription);
            var unused = subscription.ended().whenComplete((ended, failure) -> {
                if (failure != null) {
                    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    log.error("the listener {} has failed: {}", id, String.valueOf(cause));
                }
            });
        }
        if (keepAlive == null) {
            keepAlive = new KeepAlive(this::haveAllFailed);
            keepAlive.start();
        }
    }

    /** Stops a listener in the background. The future completes when it has committed and left its group or queue. */
    public synchronized CompletableFuture<Void> stop(String id) {
        Optional<Subscription> current = subscription(id);
        started.remove(id);
        return CompletableFuture.runAsync(
                () -> current.ifPresent(this::close), task -> new Thread(task, "varve-stop-" + id).start());
    }

    private void close(Subscription subscription) {
        try (subscription) {
            if (!drainTimeout.isZero()) {
                subscription.drain(drainTimeout);
            }
        }
    }

    private Supplier<Subscription> factory(String id) {
        Supplier<Subscription> factory = factories.get(id);
        if (factory == null) {
            throw new IllegalArgumentException("no listener has the id '" + id + "': use one of " + ids());
        }
        return factory;
    }

    private synchronized boolean haveAllFailed() {
        return !started.isEmpty()
                && started.keySet().stream().allMatch(id -> failure(id).isPresent());
    }

    @Override
    public void start() {
        ids().forEach(this::start);
    }

    @Override
    public void stop() {
        stopAll().join();
    }

    @Override
    public void stop(Runnable callback) {
        var unused = stopAll().whenComplete((stopped, failure) -> callback.run());
    }

    private synchronized CompletableFuture<Void> stopAll() {
        if (keepAlive != null) {
            keepAlive.interrupt();
            keepAlive = null;
        }
        return CompletableFuture.allOf(
                List.copyOf(started.keySet()).stream().map(this::stop).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public synchronized boolean isRunning() {
        return keepAlive != null;
    }

    @Override
    public boolean isAutoStartup() {
        return autoStartup;
    }

    /** Returns the phase of Spring Kafka's listeners, which is above that of the web server and of executors. */
    @Override
    public int getPhase() {
        return DEFAULT_PHASE - 100;
    }
}
