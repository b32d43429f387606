// SPDX-License-Identifier: Apache-2.0
/**
 * One shard of a coordinator as a pure core: operations produce records, and are answered when those records are committed. The core has no threads,
 * clock, randomness or I/O, and does not know what the records mean.
 */
@NullMarked
package io.varve.coordinator.core;

import org.jspecify.annotations.NullMarked;
