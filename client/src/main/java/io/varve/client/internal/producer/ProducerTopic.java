// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A topic's shape and the queues that were filled by it. A new topic id replaces this object. <i>Confined to the core's thread.</i> */
final class ProducerTopic {
    final String name;
    final Map<Integer, PartitionQueue> queues = new HashMap<>();
    boolean requesting;

    /** The metadata in use, or null before the topic was first found. */
    @Nullable
    TopicView view;

    /** The metadata of another topic id. Nothing is sent while it waits for the batches in flight. */
    @Nullable
    TopicView successor;

    ProducerTopic(String name) {
        this.name = name;
    }

    /** Takes the metadata of an existing topic, and returns what is to be applied now, or null if the topic is to be replaced. */
    @Nullable
    TopicView learn(TopicView found) {
        if (view != null && Objects.requireNonNull(found.shape()).isOlderThan(Objects.requireNonNull(view.shape()))) {
            successor = null;
            return view;
        }
        successor = view == null || Objects.equals(view.id(), found.id()) ? null : found;
        if (successor != null) {
            return null;
        }
        view = found;
        return found;
    }

    /** Returns whether a response may still decide the outcome of a batch. */
    boolean awaitsResponses() {
        return queues.values().stream()
                .flatMap(queue -> queue.admitted.stream())
                .anyMatch(batch -> batch.flight != null && !batch.reported);
    }
}
