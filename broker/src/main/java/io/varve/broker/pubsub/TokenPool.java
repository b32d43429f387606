// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.metadata.image.TopicImage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Lends publishers' tokens to requests that bring none (ADR 39). A partition then remembers one producer for each concurrent request, and not one for
 * each request. <i>Thread-safe.</i>
 */
final class TokenPool {
    private static final int TOKENS_MAX = 10_000;

    private final Map<UUID, Deque<PublishToken>> used = new HashMap<>();
    private int size;

    /** Returns an unused token for the topic's current partitions. */
    PublishToken take(TopicImage topic) {
        PublishToken previous = remove(topic.id());
        return previous == null ? PublishToken.first(UUID.randomUUID(), topic) : previous.next(topic);
    }

    private synchronized @Nullable PublishToken remove(UUID topicId) {
        Deque<PublishToken> tokens = used.get(topicId);
        if (tokens == null) {
            return null;
        }
        if (tokens.size() == 1) {
            used.remove(topicId);
        }
        size--;
        return tokens.pop();
    }

    /** Takes back the token of a request that has a response (P70). */
    synchronized void giveBack(PublishToken token) {
        if (++size > TOKENS_MAX) { // Those of deleted topics would otherwise stay.
            used.clear();
            size = 1;
        }
        used.computeIfAbsent(token.topicId(), _ -> new ArrayDeque<>(2)).push(token);
    }
}
