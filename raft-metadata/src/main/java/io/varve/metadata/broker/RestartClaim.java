// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import java.util.Optional;
import java.util.UUID;

/**
 * What a registering node claims about its previous incarnation (P28, P29). <i>Immutable.</i> The claim matters for {@code written} replicas; a
 * {@code flushed} replica has everything that it acknowledged on disk even after a crash.
 *
 * <p>The node must read the epoch and the marker, build the claim, and durably remove the marker before it opens a log for writing. A marker that
 * survived a write would falsely indicate a clean shutdown.
 *
 * @param previousBrokerEpoch the stored epoch, or 0; an outdated one shows the controller that the disk was restored from an older copy
 * @param clean whether the marker proves that every write reached the disk
 */
public record RestartClaim(long previousBrokerEpoch, boolean clean) {

    /** The clean-shutdown marker. */
    public record Marker(long brokerEpoch, UUID directoryId) {}

    /**
     * @param storedEpoch the broker epoch stored last, 0 for none
     * @param marker empty if it is missing or unreadable
     */
    public static RestartClaim of(long storedEpoch, UUID directoryId, Optional<Marker> marker) {
        boolean clean = storedEpoch > 0
                && marker.filter(m -> m.brokerEpoch() == storedEpoch
                                && m.directoryId().equals(directoryId))
                        .isPresent();
        return new RestartClaim(storedEpoch, clean);
    }
}
