// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Refusals;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Optional;

/** Keeps a topic from allowing batches that are larger than the nodes accept. */
final class BatchLimit {

    private BatchLimit() {}

    static Optional<Error> problem(int maxBatchBytes, String topic, Map<String, String> configs) {
        String wanted = configs.get(TopicConfigCatalog.MAX_MESSAGE_BYTES);
        if (wanted == null
                || TopicConfigCatalog.problem(TopicConfigCatalog.MAX_MESSAGE_BYTES, wanted)
                        .isPresent()
                || Long.parseLong(wanted) <= maxBatchBytes) {
            return Optional.empty(); // The controller reports a value that is not a number.
        }
        return Optional.of(Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_CONFIG,
                "topic %s: %s = %s exceeds this node's limit of %d bytes per batch"
                        .formatted(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES, wanted, maxBatchBytes),
                "raise max.batch.bytes on all nodes first",
                Map.of("topic", topic, "limit", Integer.toString(maxBatchBytes))));
    }
}
