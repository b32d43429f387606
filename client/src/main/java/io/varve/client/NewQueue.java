// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The specification of a queue to create. <i>Immutable.</i>
 *
 * @param topics existing topics whose start offsets are fixed at creation; workers may also read other topics
 * @param configs the configs that differ from the defaults, such as {@code share.delivery.count.limit} and
 *     {@code queue.order}
 * @param hasDeadLetterTopic whether dead records are copied to {@code errors.deadletterqueue.topic.name}, by default
 *     {@code dlq.NAME}, which is created if it does not exist
 */
public record NewQueue(String name, List<String> topics, Map<String, String> configs, boolean hasDeadLetterTopic) {
    public NewQueue {
        topics = List.copyOf(topics);
        configs = Map.copyOf(configs);
    }

    /** Specifies a queue with the default configs and a dead-letter topic. */
    public static NewQueue of(String name, String... topics) {
        return new NewQueue(name, List.of(topics), Map.of(), true);
    }

    /** Returns a copy with an additional config. */
    public NewQueue config(String key, String value) {
        Map<String, String> more = new HashMap<>(configs);
        more.put(key, value);
        return new NewQueue(name, topics, more, hasDeadLetterTopic);
    }

    /** Returns a copy without a dead-letter topic. Such a queue discards its dead records. */
    public NewQueue withoutDeadLetterTopic() {
        return new NewQueue(name, topics, configs, false);
    }
}
