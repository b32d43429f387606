// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.List;

/**
 * The batches that a reader has delivered. The receiver takes one reference to each.
 *
 * @param batches all stored batches in offset order, including those without records for the queue; the first may begin before the requested offset
 * @param logStartOffset the partition's log start offset when the batches were read
 */
public record ReadResult(List<? extends QueueBatch> batches, long logStartOffset) {}
