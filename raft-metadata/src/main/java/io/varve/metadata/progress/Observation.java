// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.LeaderInfo;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.MetadataImage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a node sees of itself at one moment. <i>Immutable.</i>
 *
 * @param linkWaitNanos for every node to which it has a link, for how long a response has been overdue
 * @param heartbeatWaitNanos for how long a controller's response to its heartbeats has been overdue
 * @param voter empty on an observer
 */
public record Observation(
        BrokerRef broker,
        MetadataImage image,
        Set<Integer> voters,
        LocalWaits local,
        Map<Integer, Long> linkWaitNanos,
        long heartbeatWaitNanos,
        Optional<Voter> voter) {
    /**
     * @param flushes the entries of its metadata log that are appended and flushed
     * @param commits the commands that its controller has submitted and completed in this term
     */
    public record Voter(LeaderInfo leader, Backlog flushes, Backlog commits) {}

    /** Returns the quorum's leader, or 0 if it is unknown. */
    int leader() {
        return voter.map(own -> own.leader().nodeId()).orElse(0);
    }
}
