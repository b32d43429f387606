// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.command.BrokerRef;
import java.util.List;
import java.util.Optional;

/**
 * What a voter concludes from the reports of all nodes. <i>Immutable.</i>
 *
 * @param stall a stalled node that has no such mark yet
 * @param recovered the nodes that are marked as stalled, and make progress at this moment
 * @param unreachable an unfenced node that most nodes have not reached for a session timeout, if all others report
 */
public record Findings(Optional<Stall> stall, List<Integer> recovered, List<BrokerRef> unreachable) {
    public static final Findings NONE = new Findings(Optional.empty(), List.of(), List.of());
}
