// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

/**
 * The gauges of one shard. <i>Immutable.</i>
 *
 * @param filters the number of distinct filters that it has registered
 * @param backlog the number of deliveries that are in flight or pending, of scans that are due, and of wills that are due
 * @param dispatchLagMillis the age of the last record that it has matched, in the partition where it is furthest behind
 */
public record MqttStatus(
        int shard, int sessions, int subscriptions, int filters, int retained, long backlog, long dispatchLagMillis) {}
