// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * A summary of a topic. <i>Immutable.</i>
 *
 * @param topicId the topic id, a UUID in Kafka's text format
 * @param partitions the number of partitions
 * @param durability {@code flushed} or {@code written}
 */
public record TopicListing(String name, String topicId, int partitions, int replicationFactor, String durability) {}
