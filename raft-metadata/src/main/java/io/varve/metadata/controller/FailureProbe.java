// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Distinguishes a dead process from an unresponsive one. <i>Confined to the controller's loop.</i>
 *
 * <p>A node whose heartbeat stream broke is dialled. Its process is gone if its host refuses twice in a short time. It is also gone if its
 * connection was closed and dials then time out: a killed container closes its connections and takes its address with it. The kernel of a busy or
 * paused node still answers, and a network partition closes no connection, so the session decides in both cases. A wrong verdict only costs a
 * failover, because fencing is always safe.
 */
final class FailureProbe {

    private static final long PROOF_NANOS = 100_000_000;

    /** Limits the retries after inconclusive dials. */
    private static final int MAX_DIALS = 10;

    /** For so many dial timeouts after its connection closed, a running node may reconnect or answer a second dial. */
    private static final int GRACE_TIMEOUTS = 2;

    private final BrokerPort port;
    private final long sessionNanos;
    private final long timeoutNanos;
    private final Map<BrokerRef, Attempt> attempts = new LinkedHashMap<>();
    private final Set<BrokerRef> gone = new LinkedHashSet<>();

    /** When a node's connection was closed, unless a heartbeat has come since. It survives a change of controller. */
    private final Map<BrokerRef, Long> closedNanos = new LinkedHashMap<>();

    FailureProbe(BrokerPort port, ControllerSettings settings) {
        this.port = port;
        this.sessionNanos = settings.session().toNanos();
        this.timeoutNanos = settings.dialTimeout().toNanos();
    }

    /** The probe of one suspected node. Invariant: at most one dial is in flight. */
    private static final class Attempt {
        boolean inFlight;
        long sinceNanos;
        // Whether a heartbeat arrived after the current dial began, which invalidates its result.
        boolean outdated;
        boolean again;
        int dials;
        boolean refused;
        long refusedNanos;
    }

    void clear() {
        attempts.clear();
        gone.clear();
    }

    /** Notes that a connection with this node was closed. The note counts for one session. */
    void closed(BrokerRef broker, long nowNanos) {
        closedNanos.values().removeIf(at -> nowNanos - at > sessionNanos);
        closedNanos.put(broker, nowNanos);
    }

    /** Probes a node whose heartbeat stream broke, or whose state is unknown. */
    void suspect(BrokerRef broker, long nowNanos) {
        if (gone.contains(broker)) {
            return;
        }
        var attempt = attempts.computeIfAbsent(broker, b -> new Attempt());
        if (attempt.inFlight && nowNanos - attempt.sinceNanos < sessionNanos) {
            attempt.again = attempt.outdated;
            return;
        }
        dial(broker, attempt, nowNanos);
    }

    private void dial(BrokerRef broker, Attempt attempt, long nowNanos) {
        attempt.inFlight = true;
        attempt.outdated = false;
        attempt.again = false;
        attempt.sinceNanos = nowNanos;
        attempt.dials++;
        port.dial(broker);
    }

    /** Clears the suspicion of a node that has sent a heartbeat. */
    void onHeartbeat(BrokerRef broker) {
        gone.remove(broker);
        closedNanos.remove(broker);
        var attempt = attempts.get(broker);
        if (attempt == null) {
            return;
        }
        if (!attempt.inFlight) {
            attempts.remove(broker);
            return;
        }
        attempt.outdated = true;
        attempt.again = false;
        attempt.dials = 0;
        attempt.refused = false;
    }

    /** Records the result of a dial, and returns whether it proves that the node is dead. */
    boolean dialed(BrokerRef broker, DialResult result, long nowNanos) {
        var attempt = attempts.get(broker);
        if (attempt == null || !attempt.inFlight) {
            return false;
        }
        attempt.inFlight = false;
        if (attempt.outdated) {
            if (attempt.again) {
                dial(broker, attempt, nowNanos);
            } else {
                attempts.remove(broker);
            }
            return false;
        }
        boolean silent = result == DialResult.SILENT;
        if (result == DialResult.ANSWERED || (silent && !timedOutAfterClose(broker, attempt, nowNanos))) {
            // Another process may have accepted the connection, so this does not count as a heartbeat.
            attempts.remove(broker);
            return false;
        }

        boolean refusedTwice = !silent && attempt.refused && nowNanos - attempt.refusedNanos <= PROOF_NANOS;
        if (refusedTwice || (silent && sinceClose(broker, nowNanos) >= GRACE_TIMEOUTS * timeoutNanos)) {
            attempts.remove(broker);
            gone.add(broker);
            return true;
        }
        attempt.refused = !silent;
        attempt.refusedNanos = nowNanos;
        if (attempt.dials < MAX_DIALS) {
            dial(broker, attempt, nowNanos);
        } else {
            attempts.remove(broker);
        }
        return false;
    }

    /** A dial that ended early, for lack of an address, says nothing about the node. */
    private boolean timedOutAfterClose(BrokerRef broker, Attempt attempt, long nowNanos) {
        return sinceClose(broker, nowNanos) <= sessionNanos && nowNanos - attempt.sinceNanos >= timeoutNanos;
    }

    private long sinceClose(BrokerRef broker, long nowNanos) {
        Long closed = closedNanos.get(broker);
        return closed == null ? Long.MAX_VALUE : nowNanos - closed;
    }

    /** Returns the nodes that are proven dead but not yet fenced, and forgets stale registrations. */
    List<BrokerRef> gone(MetadataImage image) {
        if (!attempts.isEmpty()) {
            attempts.keySet().removeIf(ref -> !isLive(image, ref));
        }
        if (gone.isEmpty()) {
            return List.of();
        }
        gone.removeIf(ref -> !isLive(image, ref));
        return List.copyOf(gone);
    }

    static boolean isLive(MetadataImage image, BrokerRef ref) {
        return image.broker(ref.nodeId()).map(b -> isLive(b, ref)).orElse(false);
    }

    private static boolean isLive(BrokerImage broker, BrokerRef ref) {
        return broker.epoch() == ref.brokerEpoch() && !broker.fenced();
    }
}
