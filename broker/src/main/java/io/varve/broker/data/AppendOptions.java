// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import org.jspecify.annotations.Nullable;

/**
 * How a batch is treated because of what is known about its client. <i>Immutable.</i>
 *
 * @param verifiesMaxTimestamp whether a max timestamp that is not close to the node's clock is computed from the records, even if it is plausible
 * @param resumesSequence whether a partition that does not know the producer accepts the batch at any sequence number (P40)
 * @param transactionalId null if the request has none; it is ignored for a batch that is not transactional
 * @param addsPartition whether a transactional batch adds its partition to the transaction (V2), or its producer must have done that (V1)
 */
public record AppendOptions(
        boolean verifiesMaxTimestamp,
        boolean resumesSequence,
        @Nullable String transactionalId,
        boolean addsPartition) {
    public static final AppendOptions DEFAULT = new AppendOptions(false, false);

    /** For a request without a transactional id. */
    public AppendOptions(boolean verifiesMaxTimestamp, boolean resumesSequence) {
        this(verifiesMaxTimestamp, resumesSequence, null, false);
    }

    /** Returns these options for a request that may have a transactional id. */
    public AppendOptions inTransaction(@Nullable String id, boolean v2) {
        return id == null || id.isEmpty() ? this : new AppendOptions(verifiesMaxTimestamp, resumesSequence, id, v2);
    }
}
