// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.Backoff;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends batches to their partitions' leaders, in order and with a limited number in flight per partition. A batch is retried under its original
 * sequence until its outcome is known or its deadline passes. Each outcome is reported exactly once, in order within a partition. A batch that
 * expires in flight is reported as indeterminate, but keeps its slot and its bytes until the attempt ends.
 *
 * <p><i>Confined to one thread.</i> Every event carries its time in nanoseconds of one monotonic clock.
 */
public final class ProducerCore {
    static final Backoff BACKOFF = Backoff.upToMillis(500);

    private final CoreSettings settings;
    private final ProducerPort port;
    private final ProducerIdentity identity;
    private final Map<String, ProducerTopic> topics = new HashMap<>();
    private final List<PartitionQueue> queues = new ArrayList<>();
    private final NodeLinks links;
    private final NextDeadline wakeUp = new NextDeadline();
    private final Outcomes outcomes;
    private final LeaderChanges leaderChanges;
    private final BatchRefusals refusals;
    private final BatchDispatcher dispatcher;

    /** Partitions that have begun to linger since the last flush. A producer that is short of memory flushes often. */
    private final Set<PartitionQueue> unflushed = new LinkedHashSet<>();

    /** The topics that have a successor. */
    private final Set<ProducerTopic> replaced = new LinkedHashSet<>();

    private int rotation;
    private @Nullable ErrorDetails closedBy;

    /** Why the batches of the current transaction fail. */
    private @Nullable ErrorDetails abandonedBy;

    public ProducerCore(CoreSettings settings, ProducerPort port) {
        this(settings, port, new ProducerIdentity(false));
    }

    /** Returns a core that sends only between {@link #beginTransaction} and {@link #endTransaction}. */
    public static ProducerCore transactional(CoreSettings settings, ProducerPort port) {
        return new ProducerCore(settings, port, new ProducerIdentity(true));
    }

    private ProducerCore(CoreSettings settings, ProducerPort port, ProducerIdentity identity) {
        this.identity = identity;
        this.links = new NodeLinks(settings, port, wakeUp);
        this.settings = settings;
        this.port = port;
        this.outcomes = new Outcomes(settings, port, identity);
        this.leaderChanges = new LeaderChanges(settings, outcomes, identity, wakeUp);
        this.dispatcher = new BatchDispatcher(settings, port, identity, links, outcomes, wakeUp);
        this.refusals = new BatchRefusals(settings, outcomes, identity, wakeUp);
    }

    /** Returns when {@link #tick} must be called next, or {@code Long.MAX_VALUE} for never. */
    public long nextDeadlineNanos() {
        return Math.min(wakeUp.atNanos(), dispatcher.nextDeadlineNanos());
    }

    // ---- events ----

    /**
     * Accepts a partition's full batches, and the state of its open batch.
     *
     * @param full the full batches in order, which the core now owns
     * @param openDueNanos when the open batch's linger time ends; {@code Long.MAX_VALUE} if there is no open batch
     * @param openDeadlineNanos when the open batch's delivery timeout expires
     */
    public void collected(
            String topic, int partition, List<Batch> full, long openDueNanos, long openDeadlineNanos, long now) {
        PartitionQueue queue = queue(topic, partition, now);
        queue.waiting.addAll(full);
        queue.openDueNanos = openDueNanos;
        queue.openDeadlineNanos = openDeadlineNanos;
        if (closedBy != null) {
            outcomes.failWaiting(queue, closedBy, PartitionQueue.NEVER);
            return;
        }
        if (abandonedBy != null) {
            outcomes.abandon(queue, abandonedBy);
            return;
        }
        if (openDueNanos > now && openDueNanos != PartitionQueue.NEVER) {
            unflushed.add(queue);
        }
        if (queue.awaitingMetadata && queue.hasWork() && now >= queue.retryAtNanos) {
            ask(queue);
        }
        dispatcher.pump(queue, now);
        wakeUp.at(queue.nextDeadline(now, links.usableAtNanos(queue.leader, now)));
    }

    /** Ends the linger time of all open batches. */
    public void flush(long now) {
        unflushed.forEach(queue -> dispatcher.endLinger(queue, now));
        unflushed.clear();
        afterEvent();
    }

    public void metadata(TopicView found, long now) {
        if (closedBy != null) {
            return;
        }
        ProducerTopic topic = topics.computeIfAbsent(found.name(), ProducerTopic::new);
        topic.requesting = false;
        TopicView view = found.shape() == null ? found : topic.learn(found);
        if (view == null) {
            replaced.add(topic);
        } else {
            apply(topic, view, now);
        }
        afterEvent();
    }

    private void apply(ProducerTopic topic, TopicView view, long now) {
        if (view.shape() != null) {
            replaced.remove(topic);
            port.route(view, List.of());
        }
        for (PartitionQueue queue : topic.queues.values()) {
            int leaderBefore = queue.leader;
            int epochBefore = queue.leaderEpoch;
            leaderChanges.apply(queue, view, now);
            if (queue.leader != leaderBefore) {
                links.leaderReplaced(leaderBefore, now);
            }
            if (queue.leaderEpoch > epochBefore) {
                // A newly elected leader is alive, even if the last connection to it failed.
                links.to(queue.leader).retryNow(now);
            }
            afterChange(queue, now);
        }
    }

    /** Gives the name to the topic's successor, which starts without any state. */
    private void replace(ProducerTopic old) {
        List<Batch> unsent = new ArrayList<>();
        old.queues.values().forEach(queue -> leaderChanges.leaveOldTopic(queue, unsent));
        // This raises the epoch, so that the old topic sees no false duplicates if stale metadata leads back to it.
        forget(Set.of(old.name));
        ProducerTopic topic = topics.computeIfAbsent(old.name, ProducerTopic::new);
        topic.view = Objects.requireNonNull(old.successor);
        port.route(topic.view, unsent);
    }

    public void metadataFailed(String name, ErrorDetails error, long now) {
        ProducerTopic topic = topics.get(name);
        if (topic == null || closedBy != null) {
            return;
        }
        topic.requesting = false;
        for (PartitionQueue queue : topic.queues.values()) {
            queue.awaitingMetadata = true;
            wakeUp.at(queue.backOff(error, now));
        }
    }

    public void producerId(long id, short epoch, long now) {
        identity.granted(id, epoch);
        pumpAll(now);
        afterEvent();
    }

    public void producerIdFailed(ErrorDetails error, long now) {
        wakeUp.at(identity.refused(now));
        for (PartitionQueue queue : queues) {
            queue.lastError = error;
            if (Reasons.isPermanent(error) && closedBy == null) {
                outcomes.giveUp(queue, error);
            }
        }
    }

    /** Handles a stream that has opened or become writable again. */
    public void nodeReady(int node, long now) {
        NodeLink link = links.to(node);
        if (link.state != NodeLink.State.RESETTING) {
            link.state = NodeLink.State.READY;
            dispatcher.drain(link, now);
            afterEvent();
        }
    }

    /**
     * Handles a stream that has ended or could not be opened.
     *
     * @param lost all its unanswered attempts
     */
    public void nodeDown(int node, List<SendAttempt> lost, ErrorDetails error, long now) {
        NodeLink link = links.to(node);
        link.state = NodeLink.State.DOWN;
        link.clearPending();
        link.failures++;
        link.retryAtNanos = now + BACKOFF.nanos(link.failures, now);
        wakeUp.at(link.retryAtNanos);
        for (SendAttempt flight : lost) {
            Batch batch = flight.batch();
            batch.outcomeUnknown = true;
            if (flight.queue.endAttempt(flight) && batch.reported) {
                outcomes.drop(flight.queue, batch);
            }
            outcomes.release(batch);
        }
        if (closedBy != null) {
            return;
        }
        for (PartitionQueue queue : queues) {
            if ((queue.leader == node || queue.flightNode == node) && queue.hasWork()) {
                // If these batches expire, they report this error unless a later one replaces it.
                queue.lastError = error;
                if (Reasons.isPermanent(error)) {
                    outcomes.giveUp(queue, error);
                }
                ask(queue);
                afterChange(queue, now);
            }
        }
        afterEvent();
    }

    /** Stops sending to a node for the throttle time that it has requested. */
    public void throttle(int node, long pauseNanos, long now) {
        NodeLink link = links.to(node);
        link.throttledUntilNanos = now + pauseNanos;
        wakeUp.at(link.throttledUntilNanos);
    }

    /** Handles a stored batch. The offset is -1 if the leader no longer knows it. */
    public void stored(SendAttempt flight, long baseOffset, long logAppendTimeMs, long now) {
        PartitionQueue queue = flight.queue;
        if (queue.endAttempt(flight)) {
            queue.failures = 0;
            flight.link.failures = 0;
            flight.link.stored(flight.sentNanos, now);
            flight.batch().settled = true;
            flight.batch().baseOffset = baseOffset;
            flight.batch().logAppendTimeMs = logAppendTimeMs;
            afterChange(queue, now);
        }
        outcomes.release(flight.batch());
        afterEvent();
    }

    /** The node answered that it did not, or may not have, stored a batch. */
    public void refused(SendAttempt flight, ErrorDetails error, long now) {
        if (Reasons.isDuplicate(error)) {
            stored(flight, -1, -1, now);
            return;
        }
        Batch batch = flight.batch();
        batch.outcomeUnknown |= error.outcome() == Outcome.INDETERMINATE;
        if (flight.queue.endAttempt(flight)) {
            if (batch.reported) {
                outcomes.drop(flight.queue, batch);
            } else if (refusals.decide(flight.queue, batch, error, now)) {
                ask(flight.queue);
            }
            afterChange(flight.queue, now);
        }
        outcomes.release(batch);
        afterEvent();
    }

    /** Runs what is due, after a timer or a group of events. Only a timeout or a retry makes it examine all partitions. */
    public void tick(long now) {
        if (closedBy != null) {
            return;
        }
        if (now >= wakeUp.atNanos()) {
            expireAndRetry(now);
        }
        dispatcher.tick(now);
        afterEvent();
    }

    private void expireAndRetry(long now) {
        wakeUp.clear();
        links.resetSilent(now);
        for (PartitionQueue queue : queues) {
            outcomes.expire(queue, now);
            if (queue.awaitingMetadata && now >= queue.retryAtNanos && queue.hasWork()) {
                ask(queue);
            }
            afterChange(queue, now);
        }
        afterEvent();
        wakeUp.at(identity.nextAskNanos(now));
        for (PartitionQueue queue : queues) {
            wakeUp.at(queue.nextDeadline(now, links.usableAtNanos(queue.leader, now)));
        }
    }

    /** Fails all unsettled batches. Attempts in flight still end through {@link #nodeDown} or their results. */
    public void abort(ErrorDetails error) {
        closedBy = error;
        dispatcher.close();
        for (PartitionQueue queue : queues) {
            outcomes.takeOpen(queue);
            for (Batch b : queue.admitted) {
                outcomes.end(b, error, b.outcomeUnknown || b.flight != null);
            }
            for (Batch b : queue.waiting) {
                outcomes.end(b, error, false);
            }
            queue.waiting.clear();
        }
    }

    // ---- transactions ----

    /** Sends batches under this identity from now on. Sequences start at 0 in each epoch (T17). */
    public void beginTransaction(long producerId, short epoch, long now) {
        if (identity.present()) {
            endTransaction(now);
        }
        producerId(producerId, epoch, now);
    }

    /** Sends open batches at once, also behind batches that are in flight, because no more records will join them. */
    public void flushTransaction(long now) {
        for (PartitionQueue queue : queues) {
            if (queue.openDueNanos != PartitionQueue.NEVER) {
                outcomes.takeOpen(queue);
                dispatcher.pump(queue, now);
            }
        }
    }

    /** Fails the batches that have no outcome yet, and all later ones of this transaction. */
    public void abandonTransaction(ErrorDetails error) {
        if (abandonedBy == null) {
            abandonedBy = error;
            queues.forEach(queue -> outcomes.abandon(queue, error));
        }
    }

    /** Forgets the transaction, all of whose batches have been reported. Later batches wait for the next one. */
    public void endTransaction(long now) {
        abandonedBy = null;
        identity.revoke();
        outcomes.lastFailure = null;
        queues.forEach(queue -> queue.restart(now));
    }

    // ---- idle topics ----

    /** Returns whether a topic has no batch, and no sequence that the current transaction must continue. */
    public boolean mayForget(String name) {
        ProducerTopic topic = topics.get(name);
        return topic == null
                || topic.queues.values().stream()
                        .noneMatch(queue -> queue.hasWork()
                                || (identity.transactional() && queue.producerId != ProducerIdentity.NONE));
    }

    /** Drops the state of topics for which {@link #mayForget} holds. */
    public void forget(Set<String> names) {
        Predicate<PartitionQueue> isForgotten = queue -> names.contains(queue.topic());
        topics.keySet().removeAll(names);
        replaced.removeIf(topic -> names.contains(topic.name));
        queues.stream().filter(isForgotten).forEach(identity::forget);
        queues.removeIf(isForgotten);
        unflushed.removeIf(isForgotten);
        for (NodeLink link : links.all()) {
            List.of(link.lingering, link.gathering, link.blocked).forEach(some -> some.removeIf(isForgotten));
        }
    }

    // ---- metadata ----

    private void ask(PartitionQueue queue) {
        queue.awaitingMetadata = true;
        if (!queue.owner.requesting) {
            queue.owner.requesting = true;
            port.refreshMetadata(queue.topic());
        }
    }

    // ---- sending ----

    private void pumpAll(long now) {
        // The first partition rotates, so that a busy one does not starve the others.
        int size = queues.size();
        rotation = size == 0 ? 0 : (rotation + 1) % size;
        for (int i = 0; i < size; i++) {
            dispatcher.pump(queues.get((rotation + i) % size), now);
        }
    }

    // ---- after an event ----

    private void afterChange(PartitionQueue queue, long now) {
        if (queue.broken) {
            outcomes.giveUpUnknown(queue);
        }
        outcomes.deliver(queue);
        dispatcher.pump(queue, now);
    }

    private void afterEvent() {
        if (closedBy == null && !replaced.isEmpty()) {
            List<ProducerTopic> drained =
                    replaced.stream().filter(topic -> !topic.awaitsResponses()).toList();
            drained.forEach(this::replace);
        }
        // A transaction gets a new epoch only from its coordinator, at the abort.
        if (closedBy == null && identity.isTransactionSpent()) {
            abandonTransaction(TransactionErrors.afterFailure(Objects.requireNonNull(outcomes.lastFailure)));
        }
    }

    // ---- lookups ----

    private PartitionQueue queue(String name, int partition, long now) {
        ProducerTopic topic = topics.computeIfAbsent(name, ProducerTopic::new);
        return topic.queues.computeIfAbsent(partition, p -> {
            PartitionQueue queue = new PartitionQueue(topic, p);
            queues.add(queue);
            if (topic.view != null) {
                leaderChanges.apply(queue, topic.view, now);
            }
            return queue;
        });
    }
}
