// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The counters of a producer since it was created. <i>Immutable.</i>
 *
 * @param recordsSent the number of acknowledged records
 * @param recordsFailed the number of failed records
 * @param batchesSent the number of batches handed to connections, including retries
 * @param batchesRetried the number of those batches that were retries
 * @param bytesSent the size of those batches after compression
 * @param bufferedBytes the buffer memory that is currently in use
 */
public record ProducerMetrics(
        long recordsSent,
        long recordsFailed,
        long batchesSent,
        long batchesRetried,
        long bytesSent,
        long bufferedBytes) {}
