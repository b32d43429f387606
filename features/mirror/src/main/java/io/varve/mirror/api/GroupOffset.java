// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import io.varve.queue.state.QueueProgress;

/**
 * A committed offset of a consumer group, or a start offset of a share group. It has no leader epoch (X6).
 *
 * @param offset never negative
 * @param metadata empty if there is none
 * @param progress what a queue has done above the offset, which only a Varve source reports (Q24)
 */
public record GroupOffset(String topic, int partition, long offset, String metadata, QueueProgress progress) {}
