// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

/**
 * How a batch is treated because of what is known about its client. <i>Immutable.</i>
 *
 * @param verifiesMaxTimestamp whether a max timestamp that is not close to the node's clock is computed from the records, even if it is plausible
 * @param resumesSequence whether a partition that does not know the producer accepts the batch at any sequence number (P40)
 */
public record AppendOptions(boolean verifiesMaxTimestamp, boolean resumesSequence) {
    public static final AppendOptions DEFAULT = new AppendOptions(false, false);
}
