// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

/**
 * A transaction that is open in one partition of the source.
 *
 * @param lastTimestampMillis the timestamp of the producer's last batch, or -1
 */
public record OpenTransaction(long producerId, long firstOffset, long lastTimestampMillis) {}
