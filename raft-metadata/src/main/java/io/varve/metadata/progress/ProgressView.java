// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.image.Slowness.Cause;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What a node knows about its own place in the cluster. <i>Immutable.</i>
 *
 * @param superseded whether other nodes may have taken over its roles although its metadata does not say so; it then has no lease
 * @param waits its parts and outgoing links that have made no progress for half a session timeout, whichever node is at fault
 * @param stall on a voter, a stalled node that its metadata does not mark, or a controller that was recently deposed for a stall
 */
public record ProgressView(Contact contact, boolean superseded, List<Wait> waits, Optional<Stall> stall) {
    public static final ProgressView HEALTHY = new ProgressView(Contact.CONNECTED, false, List.of(), Optional.empty());

    /** Whether the node works together with the others (P69). */
    public enum Contact {
        CONNECTED,
        /** It reaches no peer, and the hosts of all other voters refuse connections, so its own network works. */
        PEERS_DOWN,
        /** It reaches no peer. */
        NO_PEER,
        /** A quorum has fenced it or marked it as stalled, and its fault continues. */
        EXCLUDED
    }

    /** Returns whether clients should use other nodes. */
    public boolean isCutOff() {
        return contact == Contact.NO_PEER || contact == Contact.EXCLUDED;
    }

    /** Returns for how long its metadata has stood still behind that of a peer, or empty if it keeps up. */
    public Optional<Duration> metadataLag() {
        return waits.stream()
                .filter(wait -> wait.cause() == Cause.METADATA)
                .findFirst()
                .map(wait -> Duration.ofNanos(wait.nanos()));
    }
}
