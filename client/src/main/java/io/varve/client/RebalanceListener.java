// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;

/**
 * A callback that is notified when a consumer group assigns partitions to a consumer or revokes them.
 *
 * <p>The methods run on the calling thread, inside {@link Consumer#poll}, {@link Consumer#unsubscribe} and
 * {@link Consumer#close}. They may call the consumer, but must not poll it, close it or change its subscription. If a
 * method throws an exception, the assignment still changes, and the enclosing call then rethrows the exception.
 */
public interface RebalanceListener {
    /**
     * Called with the newly assigned partitions, before any of their records are returned. Each partition starts at its
     * committed offset unless this method seeks to another position.
     */
    default void onAssigned(Collection<TopicPartition> partitions) {}

    /**
     * Called before the partitions are reassigned to other members. The application can still finish processing their
     * records and commit offsets here. The group waits for up to {@link ConsumerBuilder#maxPollInterval}.
     */
    default void onRevoked(Collection<TopicPartition> partitions) {}

    /**
     * Called when the consumer has lost its group membership, and with it these partitions. Other members may already
     * be consuming them, so their offsets can no longer be committed. The default implementation calls
     * {@link #onRevoked}.
     */
    default void onLost(Collection<TopicPartition> partitions) {
        onRevoked(partitions);
    }
}
