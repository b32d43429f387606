// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;

/**
 * The result of creating one topic. <i>Immutable.</i>
 *
 * @param topicId the topic id, a UUID in Kafka's text format (22 characters of URL-safe Base64); empty if the creation
 *     failed or was only validated
 * @param error the failure, or empty on success
 */
public record CreateTopicResult(
        String name, String topicId, int partitions, int replicationFactor, Optional<VarveException> error) {}
