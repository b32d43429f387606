// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * A summary of a consumer group. <i>Immutable.</i>
 *
 * @param group the group id
 * @param type {@code consumer}, or {@code classic} if the members use Kafka's classic group protocol
 * @param coordinator the node id of the group's coordinator
 */
public record GroupListing(String group, GroupState state, String type, int coordinator) {}
