// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the messages that a link or an inbox receives in one turn, and passes them to the replicas with one event per partition loop.
 * <i>Confined</i> to the loop of its link or inbox.
 */
public final class PeerDeliveries {
    private final Map<PartitionLoop, List<Runnable>> events = new LinkedHashMap<>();

    /** Adds a leader's message, and takes ownership of its chunks. Responses reach {@code replies} through {@link PeerPort#answer}. */
    public void message(Partition to, int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies) {
        ReplicaShell shell = to.shell();
        of(to).add(() -> shell.onMessage(fromNode, message, replies));
    }

    /** Adds a follower's response. */
    public void answer(Partition to, int fromNode, ReplicaMessage.ToLeader message) {
        ReplicaShell shell = to.shell();
        of(to).add(() -> shell.onAnswer(fromNode, message));
    }

    private List<Runnable> of(Partition partition) {
        return events.computeIfAbsent(partition.loop(), loop -> new ArrayList<>());
    }

    /** Posts the collected messages. They run before any event that is posted later. */
    public void flush() {
        if (!events.isEmpty()) {
            events.forEach((loop, turn) -> loop.post(() -> turn.forEach(Runnable::run)));
            events.clear();
        }
    }
}
