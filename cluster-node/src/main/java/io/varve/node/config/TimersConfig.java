// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.time.Duration;

/**
 * The intervals of housekeeping tasks. <i>Immutable.</i>
 *
 * @param retentionCheck how often expired segments are deleted
 * @param flush how often the logs of topics with {@code durability=written} are flushed
 * @param checkpoint how often high watermarks, recovery points and log start offsets are stored
 * @param producerMinIdle how long a producer must have been idle before it can be evicted
 */
public record TimersConfig(
        Duration retentionCheck,
        Duration flush,
        Duration checkpoint,
        Duration producerMinIdle,
        CompactionConfig compaction) {}
