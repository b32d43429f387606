// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.replication.producer.InternalProducers;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Issues producer ids, and knows which producers are older than the deletion of a topic. Only they can continue a sequence in a new topic of the same name (P40). It holds the most
 * recent deletions that this process has seen. <i>Thread-safe.</i>
 */
public final class ProducerIds implements MetadataListener {
    static final int NAMES_MAX = 10_000;

    private final Supplier<CompletableFuture<Long>> ids;
    private final Function<Caller, CompletableFuture<Void>> turn;
    private final LongConsumer retireIdsBelow;
    /** By topic name: the lowest producer id that had not been allocated when the topic was deleted. */
    private final Map<String, Long> firstNewProducer = new ConcurrentHashMap<>();

    private final Queue<String> oldestFirst = new ArrayDeque<>(); // guarded by this
    private MetadataImage previous = MetadataImage.EMPTY; // guarded by this

    /**
     * @param ids never returns the same id twice, in the whole cluster
     * @param retireIdsBelow stops this node from issuing producer ids below the given one, so that a new producer cannot pass for an old one
     * @param turn completes when the caller may have another id
     */
    public ProducerIds(
            Supplier<CompletableFuture<Long>> ids,
            LongConsumer retireIdsBelow,
            Function<Caller, CompletableFuture<Void>> turn) {
        this.turn = turn;
        this.ids = ids;
        this.retireIdsBelow = retireIdsBelow;
    }

    /**
     * Authorizes the caller, and returns the source of ids.
     *
     * @throws io.varve.broker.error.BrokerException if the caller may not write idempotently
     */
    public Supplier<CompletableFuture<Long>> of(Caller caller) {
        caller.require(Operation.OPERATION_IDEMPOTENT_WRITE, Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER);
        return () -> turn.apply(caller).thenCompose(none -> ids.get());
    }

    /** Returns an id for the node itself, which no partition evicts or refuses (P57). */
    public CompletableFuture<Long> nextInternal() {
        return ids.get().thenApply(InternalProducers::idFor);
    }

    /** Whether a topic of this name was deleted after the producer got its id. */
    public boolean wasDeletedAfter(String topic, long producerId) {
        Long firstNew = firstNewProducer.get(topic);
        return firstNew != null && producerId < firstNew;
    }

    @Override
    public synchronized void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {
        advance(image, delta.removedTopics());
    }

    @Override
    public synchronized void onImageReset(MetadataImage image) {
        advance(image, previous.topics().byId().keySet());
    }

    private void advance(MetadataImage image, Collection<UUID> candidates) {
        for (UUID id : candidates) {
            if (image.topic(id).isEmpty()) {
                previous.topic(id).ifPresent(topic -> deleted(topic.name(), previous.nextProducerId()));
            }
        }
        previous = image;
    }

    private void deleted(String topic, long nextProducerId) {
        retireIdsBelow.accept(nextProducerId);
        if (firstNewProducer.put(topic, nextProducerId) == null) {
            oldestFirst.add(topic);
        }
        if (oldestFirst.size() > NAMES_MAX) {
            firstNewProducer.remove(oldestFirst.remove());
        }
    }
}
