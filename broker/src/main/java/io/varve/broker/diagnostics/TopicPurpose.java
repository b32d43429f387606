// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.proto.HealthReason;

/**
 * What depends on a feature's internal topic, for the notice that the topic has too few replicas.
 *
 * @param reason the reason of that notice
 * @param users what stops when the topic is unavailable, such as "consumer groups"
 * @param contents what the users keep in the topic, such as "offsets"
 */
public record TopicPurpose(String topic, HealthReason reason, String users, String contents) {}
