// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.time.Duration;

/**
 * The settings of the scrubber, which rereads stored data to detect corruption. <i>Immutable.</i>
 *
 * @param bytesPerSecond the maximum read rate; 0 disables scrubbing
 * @param interval the pause between two complete passes
 */
public record ScrubConfig(long bytesPerSecond, Duration interval) {}
