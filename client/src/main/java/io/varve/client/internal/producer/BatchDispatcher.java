// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides when batches are sent. A full batch leaves as soon as its stream takes it. An open batch waits for the previous
 * batch of its partition or a part of a long round trip, for its linger time, and on a busy node for one of the {@link Rounds}. Each link lists the
 * partitions that wait for it, so the work follows the batches and not the number of partitions. <i>Confined to the
 * core's thread.</i>
 */
final class BatchDispatcher {
    private final CoreSettings settings;
    private final ProducerPort port;
    private final ProducerIdentity identity;
    private final NodeLinks links;
    private final Outcomes outcomes;
    private final NextDeadline wakeUp;
    private boolean closed;

    BatchDispatcher(
            CoreSettings settings,
            ProducerPort port,
            ProducerIdentity identity,
            NodeLinks links,
            Outcomes outcomes,
            NextDeadline wakeUp) {
        this.settings = settings;
        this.port = port;
        this.identity = identity;
        this.links = links;
        this.outcomes = outcomes;
        this.wakeUp = wakeUp;
    }

    void close() {
        closed = true;
    }

    long nextDeadlineNanos() {
        long next = PartitionQueue.NEVER;
        for (NodeLink link : links.all()) {
            next = Math.min(next, Math.min(link.lingerEndNanos, link.nextRoundNanos()));
        }
        return next;
    }

    void tick(long now) {
        for (NodeLink link : List.copyOf(links.all())) { // A partition whose leader has moved can add a link.
            if (now >= link.lingerEndNanos) {
                checkLinger(link, now);
            }
            drain(link, now);
        }
    }

    /** The first batch that is due takes the node's other lingering batches along, so that they share one write. */
    private void checkLinger(NodeLink link, long now) {
        link.lingering.removeIf(
                queue -> queue.leader != link.node || !queue.isOpenBatchNext() || link.gathering.contains(queue));
        link.lingerEndNanos = PartitionQueue.NEVER;
        for (PartitionQueue queue : link.lingering) {
            link.lingerEndNanos = Math.min(link.lingerEndNanos, queue.sendDueNanos());
        }
        if (now >= link.lingerEndNanos) {
            link.lingerEndNanos = PartitionQueue.NEVER;
            for (int left = link.lingering.size(); left > 0; left--) { // One that waits for its overlap returns.
                endLinger(removeFirst(link.lingering), now);
            }
        }
    }

    void endLinger(PartitionQueue queue, long now) {
        if (queue.openDueNanos != PartitionQueue.NEVER) {
            queue.openDueNanos = now;
            pump(queue, now);
        }
    }

    /** Sends for the partitions that wait for this link, for as long as its stream takes more. */
    void drain(NodeLink link, long now) {
        do {
            if (now >= link.nextRoundNanos()) {
                sealRound(link, now);
            }
            while (link.isWritable(now) && !link.blocked.isEmpty()) {
                pump(removeFirst(link.blocked), now);
            }
        } while (now >= link.nextRoundNanos());
    }

    private void sealRound(NodeLink link, long now) {
        Rounds.Round round = link.rounds.begin(now);
        while (!round.isFull() && !link.gathering.isEmpty()) {
            PartitionQueue queue = removeFirst(link.gathering);
            if (queue.leader == link.node && queue.isOpenBatchNext() && queue.sendDueNanos() <= now) {
                outcomes.takeOpen(queue);
                queue.waiting.forEach(round::add);
                link.blocked.add(queue);
            }
        }
    }

    private static PartitionQueue removeFirst(Set<PartitionQueue> queues) {
        Iterator<PartitionQueue> all = queues.iterator();
        PartitionQueue first = all.next();
        all.remove();
        return first;
    }

    /** Sends what a partition can send now, and notes what the rest waits for. */
    void pump(PartitionQueue queue, long now) {
        if (closed || queue.owner.successor != null) {
            return;
        }
        identity.renewIfSpent(queue);
        if (queue.awaitingMetadata || queue.leader == 0 || now < queue.retryAtNanos || !queue.hasWork()) {
            return;
        }
        NodeLink link = links.to(queue.leader);
        if (link.state == NodeLink.State.DOWN && now >= link.retryAtNanos) {
            link.state = NodeLink.State.CONNECTING;
            port.connect(link.node);
        }
        while (link.isWritable(now)) {
            Batch batch = choose(queue, link, now);
            if (batch == null) {
                return;
            }
            send(queue, batch, link, now);
        }
        link.blocked.add(queue);
    }

    private @Nullable Batch choose(PartitionQueue queue, NodeLink link, long now) {
        if (queue.broken || (queue.inFlight > 0 && queue.flightNode != queue.leader)) {
            return null;
        }
        if (settings.idempotent() && identity.isSpent(queue)) {
            // P40: only batches that may be stored are retried, under their old sequences, to learn their outcome.
            return queue.holdsUnknown() ? queue.nextUnsent() : null;
        }
        Batch again = queue.nextUnsent();
        if (again != null) {
            return again;
        }
        if (!queue.mayAdmit(settings.maxInFlight())) {
            return null;
        }
        if (settings.idempotent() && !identity.present()) {
            if (identity.ask(now)) {
                port.allocateProducerId();
            }
            return null;
        }
        // While a batch is in flight, new records accumulate in the open batch. Full batches do not wait.
        if (queue.isOpenBatchNext()) {
            sealOrWait(queue, link, now);
        }
        Batch next = queue.waiting.peek();
        while (next != null && next.settled) {
            queue.admitted.add(queue.waiting.remove());
            outcomes.deliver(queue);
            next = queue.waiting.peek();
        }
        if (next == null || (next.isConditional() && !queue.admitted.isEmpty())) { // T28: it goes alone.
            return null;
        }
        Batch admitted = JoinedBatches.takeNext(queue, settings.deliveryTimeoutNanos());
        queue.admit(admitted, settings.idempotent() ? identity : null);
        return admitted;
    }

    private void sealOrWait(PartitionQueue queue, NodeLink link, long now) {
        if (queue.sendDueNanos() > now) {
            link.gathering.remove(queue);
            link.lingering.add(queue);
            link.lingerEndNanos = Math.min(link.lingerEndNanos, queue.sendDueNanos());
        } else if (link.isLoaded()) {
            link.gathering.add(queue);
        } else {
            outcomes.takeOpen(queue);
        }
    }

    private void send(PartitionQueue queue, Batch batch, NodeLink link, long now) {
        UUID topicId =
                Objects.requireNonNull(Objects.requireNonNull(queue.owner.view).id());
        SendAttempt flight = new SendAttempt(queue, link, batch, topicId, now);
        link.gathering.remove(queue); // Its next batch is the youngest, and must not inherit this place.
        link.unanswered++;
        batch.attempts++;
        batch.openFlights++;
        batch.flight = flight;
        queue.inFlight++;
        queue.flightNode = link.node;
        queue.overlapNanos = link.overlapNanos(now);
        if (queue.lastError != null && Reasons.isFailureToConnect(queue.lastError)) {
            queue.lastError = null; // It would not explain a timeout of this attempt.
        }
        if (!port.send(link.node, flight)) {
            link.state = NodeLink.State.BUSY;
        }
        if (settings.acknowledged()) {
            link.addPending(flight);
            wakeUp.at(now + settings.requestTimeoutNanos());
            wakeUp.at(batch.deadlineNanos());
        } else {
            queue.endAttempt(flight);
            batch.settled = true;
            outcomes.deliver(queue);
        }
    }
}
