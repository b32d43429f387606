// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * Both tiers of a partition, as its leader sees them. The lag is computed from the log, so it grows whatever has stopped the uploads (O12). It
 * is 0 while uploads are disabled. <i>Immutable.</i>
 *
 * @param lagBytes the approximate size of the records that are not uploaded
 * @param lagMillis how long the oldest committed record that is not uploaded has waited on this leader, in steps of the retention check
 * @param totalSizeBytes the approximate size of the log with each record counted once; valid only if the remote status is known
 */
public record TierStatus(
        long localStartOffset, RemoteLog.Status remote, long lagBytes, long lagMillis, long totalSizeBytes) {}
