// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * The settings of a tiered topic. A topic becomes tiered or untiered only together with a new leader epoch (O1). <i>Immutable.</i>
 *
 * @param generation how often tiering was disabled, which is part of the topic's prefix in the store
 * @param isSinceCreation whether the topic has never been untiered
 * @param localRetentionBytes the local log's size limit, or {@link io.varve.storage.LogSettings#UNLIMITED} if only total retention applies
 * @param localRetentionMillis the local log's age limit, likewise
 * @param isCopyDisabled whether uploads are suspended ({@code remote.log.copy.disable})
 * @param isRestoring whether a restore brings uploaded records back, which keep their leader epochs (O29)
 */
public record TierSettings(
        int generation,
        boolean isSinceCreation,
        long localRetentionBytes,
        long localRetentionMillis,
        boolean isCopyDisabled,
        boolean isRestoring) {
    public TierSettings(
            int generation,
            boolean isSinceCreation,
            long localRetentionBytes,
            long localRetentionMillis,
            boolean isCopyDisabled) {
        this(generation, isSinceCreation, localRetentionBytes, localRetentionMillis, isCopyDisabled, false);
    }
}
