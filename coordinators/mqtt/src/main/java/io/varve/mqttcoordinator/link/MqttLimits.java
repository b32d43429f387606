// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

/**
 * The limits of one node's cores. <i>Immutable.</i>
 *
 * @param sessions the most sessions that the node creates; it loads more if it inherits them
 * @param subscriptionsPerSession further subscriptions are refused
 * @param retainedMessages further topic names are delivered but not retained
 * @param retainedBytes the same, for the size of all retained messages
 * @param pendingOffsets the most matches that all sessions keep as offsets, beyond 32 for each connected one; later ones are found by a scan
 * @param cacheBytes the size of each of two caches: of parsed records at the dispatcher, and of payloads at the sessions
 * @param appendBytes the most that may wait to be appended; further publishes are refused
 * @param sessionBytes the heap for subscriptions and wills; beyond it, further ones are refused. Unreleased QoS 2 messages may take half as much again.
 */
public record MqttLimits(
        int sessions,
        int subscriptionsPerSession,
        int retainedMessages,
        long retainedBytes,
        long pendingOffsets,
        long cacheBytes,
        long appendBytes,
        long sessionBytes) {
    /** The limits for a heap of 256 MiB. */
    public static final MqttLimits DEFAULT =
            new MqttLimits(50_000, Integer.MAX_VALUE, 100_000, 32 << 20, 500_000, 16 << 20, 64 << 20, 48 << 20);
}
