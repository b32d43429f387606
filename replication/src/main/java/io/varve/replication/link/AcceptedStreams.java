// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The open streams that all inboxes of a node have accepted. They are those of each peer's newest incarnation, and a bounded number of each
 * link and kind. <i>Thread-safe.</i>
 */
public final class AcceptedStreams {
    private record Accepted(InboundStream stream, PeerFrame.Hello hello) {}

    private final Map<Integer, List<Accepted>> byNode = new HashMap<>(); // oldest first; guarded by this

    /**
     * Adds a stream unless a newer one is open, and has the streams that it replaces closed: those of older incarnations, and the oldest ones
     * if there are too many. Other streams of the same incarnation stay open, because sessions filter their late messages.
     *
     * @return why the stream is refused, or null
     */
    synchronized @Nullable String add(InboundStream stream, PeerFrame.Hello hello, int perKindMax) {
        List<Accepted> open = byNode.computeIfAbsent(hello.nodeId(), node -> new ArrayList<>());
        List<Accepted> replaced = new ArrayList<>();
        List<Accepted> sameKind = new ArrayList<>();
        for (Accepted each : open) {
            PeerFrame.Hello other = each.hello();
            boolean isSameKind = hello.link() == other.link() && hello.kind() == other.kind();
            if (hello.brokerEpoch() > other.brokerEpoch()) {
                replaced.add(each);
            } else if (hello.brokerEpoch() < other.brokerEpoch()
                    || !hello.incarnation().equals(other.incarnation())
                    || (isSameKind && hello.streamId() <= other.streamId())) {
                return "a newer stream is open: stream " + other.streamId() + " of incarnation " + other.incarnation()
                        + " with node epoch " + other.brokerEpoch();
            } else if (isSameKind) {
                sameKind.add(each);
            }
        }
        replaced.addAll(sameKind.subList(0, Math.max(0, sameKind.size() + 1 - perKindMax)));
        open.removeAll(replaced);
        open.add(new Accepted(stream, hello));
        for (Accepted each : replaced) {
            each.stream().inbox.closeSoon(each.stream(), "node " + hello.nodeId() + " has opened newer streams");
        }
        return null;
    }

    synchronized void remove(InboundStream stream, int node) {
        List<Accepted> open = byNode.get(node);
        if (open != null && open.removeIf(each -> each.stream() == stream) && open.isEmpty()) {
            byNode.remove(node);
        }
    }
}
