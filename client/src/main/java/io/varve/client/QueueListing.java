// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * A summary of one queue. <i>Immutable.</i>
 *
 * @param topics the topics for which the queue has state, ordered by name
 */
public record QueueListing(String name, List<String> topics, Optional<String> deadLetterTopic) {
    public QueueListing {
        topics = List.copyOf(topics);
    }
}
