// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The counters of a subscription since it was started. <i>Immutable.</i>
 *
 * @param done the number of records that the listener has processed successfully
 * @param retries the number of retries
 * @param deadLettered the number of records written to the dead-letter topic
 * @param skipped the number of records skipped after their last attempt
 * @param inFlight the number of records that are being processed or are waiting for the listener
 */
public record SubscriptionStats(long done, long retries, long deadLettered, long skipped, int inFlight) {}
