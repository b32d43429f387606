// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.TopicPartition;
import io.varve.client.internal.RetryPause;
import io.varve.client.internal.position.PartitionPosition;
import org.jspecify.annotations.Nullable;

/** How the records of one partition are fetched, from the position that the core owns. <i>Confined to the consumer's thread.</i> */
final class PartitionCursor {
    sealed interface Link {}

    /** The next step is to refresh the metadata if it is stale, and otherwise to subscribe. */
    record Idle(boolean isStale) implements Link {}

    /** Waits for the topic's metadata. */
    record Refreshing() implements Link {}

    record Subscribed(SubscribeCall stream, int number) implements Link {}

    final TopicPartition partition;
    final PartitionPosition position;
    final Prefetch prefetch;
    final RetryPause pause = new RetryPause();

    Link link = new Idle(true);
    boolean paused;

    /** The follower that the leader has chosen for this consumer; 0 to read from the leader (P56). A seek keeps it. */
    int follower;

    KnownEpoch knownEpoch = new KnownEpoch(0);

    /** Since when the topic has been missing from the metadata; 0 if it exists. */
    long missingSinceNanos;

    /** The last storage error that was logged, so that its retries are not. */
    String storageError = "";

    PartitionCursor(PartitionPosition position, ConsumerCounts counts) {
        this.partition = position.partition();
        this.position = position;
        this.prefetch = new Prefetch(position, counts);
    }

    @Nullable
    SubscribeCall stream() {
        return link instanceof Subscribed subscribed ? subscribed.stream() : null;
    }

    /** Ends the subscription, and drops what it has fetched. */
    void reset() {
        unsubscribe();
        prefetch.drop();
        pause.reset();
        var next = position.position();
        knownEpoch = new KnownEpoch(next == null ? 0 : next.leaderEpoch());
    }

    void unsubscribe() {
        if (link instanceof Subscribed subscribed) {
            subscribed.stream().remove(subscribed.number());
            link = new Idle(false);
        }
    }

    /** Resets the backoff, because new leader metadata has arrived. */
    void retryNow() {
        pause.reset();
        if (link instanceof Idle) {
            link = new Idle(false);
        }
    }

    /** Refreshes the metadata after a pause. */
    void retryLater(long now) {
        link = new Idle(true);
        pause.failed(now);
    }

    /** Returns the consumed bytes to the node as credit, once they are worth a message. */
    void giveCredit() {
        if (link instanceof Subscribed subscribed
                && prefetch.owesCredit()
                && !subscribed.stream().isThrottled()) {
            subscribed.stream().credit(subscribed.number(), prefetch.takeCredit());
        }
    }
}
