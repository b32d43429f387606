// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The counters of a consumer since it was created. <i>Immutable.</i>
 *
 * @param recordsConsumed the number of records that {@link Consumer#poll} has returned
 * @param bytesReceived the size of the received batches, as they are stored in the log
 * @param bufferedBytes the received bytes that have not been returned by a poll yet
 * @param reconnects the number of times that a stream failed and had to be reopened
 */
public record ConsumerMetrics(long recordsConsumed, long bytesReceived, long bufferedBytes, long reconnects) {}
