// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The leader's offsets at the time when it sent a message. <i>Immutable.</i>
 *
 * @param logEndOffset includes the batches that are staged but not written yet
 */
public record LeaderPosition(long highWatermark, long logStartOffset, long logEndOffset) {}
