// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.Slowness;

/**
 * A node that makes no progress while most others do (P65). <i>Immutable.</i>
 *
 * @param onlyAsController whether its replicas work, so that it loses the controller's role but gets no mark
 */
public record Stall(BrokerRef broker, Slowness mark, boolean onlyAsController) {
    public int nodeId() {
        return broker.nodeId();
    }

    /** Returns a sentence for operators. */
    public String describe() {
        return mark.describe(nodeId());
    }
}
