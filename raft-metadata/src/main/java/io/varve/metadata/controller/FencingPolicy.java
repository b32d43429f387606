// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Selects the nodes to fence for missing heartbeats. <i>Confined to the controller's loop.</i>
 *
 * <p>A pause of the controller does not count against the nodes: a late pass shifts all heartbeat times. Each pass fences only a few nodes, longest
 * silent first, so that the effect reaches the image before the next decision. If much of the cluster falls silent at once, the controller is more
 * likely at fault, so it waits for one more session.
 */
final class FencingPolicy {

    static final int PASSES_PER_SESSION = 8;

    /** A network thread that is later than this is stuck, and must not prevent fencing for ever. */
    private static final int LAG_SESSIONS_MAX = 3;

    private static final int FENCED_PER_PASS = 4;
    private static final int MASS_MIN = 2;
    private static final int MASS_PERCENT = 30;

    private final LastHeartbeats contacts;
    private final long sessionNanos;
    private long lastPassNanos;
    private long graceUntilNanos;
    private boolean inGrace;

    FencingPolicy(LastHeartbeats contacts, Duration session) {
        this.contacts = contacts;
        this.sessionNanos = session.toNanos();
    }

    /** Gives every unfenced node a full session after activation, plus some time to find the new controller. */
    void reset(MetadataImage image, long nowNanos) {
        contacts.reset(unfenced(image), nowNanos + sessionNanos / PASSES_PER_SESSION);
        lastPassNanos = nowNanos;
        inGrace = false;
    }

    List<BrokerRef> toFence(MetadataImage image, long nowNanos, long lagNanos) {
        long allowedNanos = sessionNanos + Math.min(lagNanos, LAG_SESSIONS_MAX * sessionNanos);
        long gap = nowNanos - lastPassNanos - sessionNanos / PASSES_PER_SESSION;
        lastPassNanos = nowNanos;
        if (gap > sessionNanos / 4) {
            contacts.shift(gap);
        }
        var unfenced = unfenced(image);
        contacts.retain(all(image));
        var silent = new ArrayList<BrokerRef>();
        for (var broker : unfenced) {
            var last = contacts.last(broker);
            if (last.isEmpty()) {
                contacts.touch(broker, nowNanos);
            } else if (nowNanos - last.getAsLong() > allowedNanos) {
                silent.add(broker);
            }
        }
        // P68: nodes that fell silent together reach their timeouts up to a heartbeat apart.
        long fading = unfenced.stream()
                .filter(b -> nowNanos - contacts.last(b).orElse(nowNanos) > allowedNanos - sessionNanos / 3)
                .count();
        if (isMass(silent.isEmpty() ? 0 : fading, unfenced.size(), nowNanos)) {
            return List.of();
        }
        silent.sort(Comparator.comparingLong(b -> contacts.last(b).orElse(nowNanos) - nowNanos));
        return silent.subList(0, Math.min(FENCED_PER_PASS, silent.size()));
    }

    private boolean isMass(long silent, int unfenced, long nowNanos) {
        if (silent < MASS_MIN || silent * 100 <= MASS_PERCENT * unfenced) {
            inGrace = false;
            return false;
        }
        if (!inGrace) {
            inGrace = true;
            graceUntilNanos = nowNanos + sessionNanos;
        }
        return nowNanos - graceUntilNanos < 0;
    }

    static List<BrokerRef> unfenced(MetadataImage image) {
        return image.brokers().values().stream()
                .filter(b -> !b.fenced())
                .map(FencingPolicy::ref)
                .toList();
    }

    private static List<BrokerRef> all(MetadataImage image) {
        return image.brokers().values().stream().map(FencingPolicy::ref).toList();
    }

    private static BrokerRef ref(BrokerImage broker) {
        return new BrokerRef(broker.id(), broker.epoch());
    }
}
