// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.time.Duration;

/**
 * The settings of log compaction. <i>Immutable.</i>
 *
 * @param checkInterval how often the node looks for logs that are due
 * @param bytesPerSecond the maximum average rate of reads and writes together
 * @param keyMapBytes the heap for the key map; the node compacts one log at a time
 */
public record CompactionConfig(Duration checkInterval, long bytesPerSecond, long keyMapBytes) {}
