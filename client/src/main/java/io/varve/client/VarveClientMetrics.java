// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.ClientMeters;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Binds the counters of a client's producers, consumers and subscriptions to Micrometer, including those that are
 * created later. The application must depend on {@code io.micrometer:micrometer-core}.
 *
 * <pre>{@code
 * new VarveClientMetrics(client).bindTo(registry);
 * }</pre>
 *
 * <p>The registry reads the counters when it publishes them, so sending and receiving cost nothing more. Closing the
 * client or this binder removes the meters. <i>Thread-safe.</i>
 */
public final class VarveClientMetrics implements MeterBinder, AutoCloseable {
    private final ClientContext context;
    private final Tags tags;
    private final Map<MeterRegistry, ClientMeters> bound = new IdentityHashMap<>(); // guarded by this

    /** Creates a binder whose meters have the tag {@code client.id}. */
    public VarveClientMetrics(VarveClient client) {
        this(client, Tags.empty());
    }

    /** Creates a binder whose meters have the tag {@code client.id} and the given tags. */
    public VarveClientMetrics(VarveClient client, Iterable<Tag> tags) {
        this.context = client.context();
        this.tags = Tags.of(tags);
    }

    /**
     * Registers the meters, unless this binder has already done so. If the registry has the meters of another client
     * with the same id and tags, {@code client.id} gets the suffix {@code -2}, {@code -3} and so on.
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        if (!bound.containsKey(registry)) {
            ClientMeters meters = new ClientMeters(registry, context.settings().clientId(), tags);
            bound.put(registry, meters);
            context.components().add(meters);
        }
    }

    /** Removes the meters from their registries, and leaves the client open. */
    @Override
    public synchronized void close() {
        bound.values().forEach(context.components()::remove);
        bound.clear();
    }
}
