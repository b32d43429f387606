// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.Optional;

/**
 * One partition of {@code __mqtt_state}, with the sessions and retained messages that hash to it. <i>Immutable.</i>
 *
 * @param coordinator the node that leads the partition; 0 if it has no leader
 * @param backlog the number of messages that are in flight or wait to be sent; a long backlog is counted only in part
 * @param dispatchLag how far the shard is behind the routed topics
 * @param error present if the shard is unavailable, in which case its counts are 0
 */
public record MqttShard(
        int shard,
        int coordinator,
        int sessions,
        int connected,
        int retained,
        long backlog,
        Duration dispatchLag,
        Optional<VarveException> error) {}
