// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import io.varve.client.internal.messages.ReturnableDelivery;
import io.varve.client.internal.worker.Decision;
import io.varve.client.internal.worker.Job;
import io.varve.proto.v1.AckAction;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A {@link Delivery} of a {@link Worker}, whose lock guards the mutable fields. <i>Thread-safe.</i> */
final class QueueDelivery<K, V> implements Delivery<K, V>, ReturnableDelivery {
    /** A node keeps only 200 bytes of a reason. */
    private static final int MAX_REASON_CHARS = 200;

    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    private final Worker worker;
    private final Job job;
    private final ConsumerRecord<K, V> record;
    private @Nullable DecisionOutcome settled;

    QueueDelivery(Worker worker, Job job, ConsumerRecord<K, V> record) {
        this.worker = worker;
        this.job = job;
        this.record = record;
    }

    @Override
    public ConsumerRecord<K, V> record() {
        return record;
    }

    @Override
    public int deliveryCount() {
        return job.deliveryCount();
    }

    @Override
    public CompletableFuture<Void> ack() {
        return decide(AckAction.ACK_ACTION_ACCEPT, Decision.BACK_OFF, "");
    }

    @Override
    public CompletableFuture<Void> retryAfter(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException("the delay is " + delay + ", but must be from 0 to 100 years");
        }
        return decide(AckAction.ACK_ACTION_RELEASE, delay.plusNanos(999_999).toMillis(), "");
    }

    @Override
    public CompletableFuture<Void> release(String reason) {
        return decide(AckAction.ACK_ACTION_RELEASE, Decision.BACK_OFF, reason);
    }

    @Override
    public CompletableFuture<Void> reject(String reason) {
        return decide(AckAction.ACK_ACTION_REJECT, Decision.BACK_OFF, reason);
    }

    @Override
    public CompletableFuture<Void> renew() {
        return decide(AckAction.ACK_ACTION_RENEW, Decision.BACK_OFF, "");
    }

    @Override
    public CompletableFuture<Void> giveBack() {
        return decide(AckAction.ACK_ACTION_RETURN, Decision.BACK_OFF, "");
    }

    private CompletableFuture<Void> decide(AckAction action, long delayMillis, String reason) {
        String text = shortened(reason);
        worker.lock();
        try {
            DecisionOutcome earlier = settled;
            if (earlier != null && earlier.action != action) {
                throw new IllegalStateException("offset " + job.offset() + " of " + record.topicPartition()
                        + " is already settled with " + name(earlier.action) + ", so it cannot take " + name(action));
            }
            if (earlier != null) {
                return earlier.future();
            }
            DecisionOutcome confirmation = new DecisionOutcome(action);
            CompletableFuture<Void> future = confirmation.future();
            settled = action == AckAction.ACK_ACTION_RENEW ? null : confirmation;
            long now = worker.now();
            worker.core.decide(new Decision(job, action, delayMillis, text, confirmation), worker.isAwaited(now), now);
            return future;
        } finally {
            worker.unlock();
        }
    }

    /** Settles the delivery for a handler that has not done so. The caller holds the worker's lock. */
    void settleByDefault(AckAction action, String reason, long now) {
        if (settled == null) {
            settled = new DecisionOutcome(action);
            worker.core.decide(new Decision(job, action, Decision.BACK_OFF, reason, settled), false, now);
        }
    }

    static String shortened(String reason) {
        return reason.length() <= MAX_REASON_CHARS ? reason : reason.substring(0, MAX_REASON_CHARS);
    }

    private static String name(AckAction action) {
        return action.name().substring("ACK_ACTION_".length()).toLowerCase(Locale.ROOT);
    }

    @Override
    public String toString() {
        return record.topicPartition() + "@" + job.offset() + " (delivery " + job.deliveryCount() + ")";
    }
}
