// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.time.Duration;

/**
 * The disk watermarks. <i>Immutable.</i>
 *
 * @param softFreeBytes the free space below which the node warns and throttles producers
 * @param hardFreeBytes the free space below which the node refuses appends with DISK_FULL
 * @param checkInterval how often the node measures the free space
 */
public record DiskConfig(long softFreeBytes, long hardFreeBytes, Duration checkInterval) {}
