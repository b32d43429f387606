// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.LeaderInfo;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness.Cause;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A voter's verdicts over time: it confirms a stall (P65), and decides whom the voter shuns (P67). <i>Confined to the monitor's loop.</i> */
final class StallJudge {
    /** A deposed controller is shunned for so many session timeouts even without a mark, and then for as long as it stays fenced. */
    private static final int HOLD_SESSIONS = 10;

    /** If the other voters elect no leader for so many session timeouts, they need the shunned one. */
    private static final int ELECTION_SESSIONS = 2;

    private static final int FORGET_SESSIONS = 40;
    private static final int MAX_DOUBLINGS = 5;

    private final ProgressSettings settings;
    private long term;
    private int leader;
    private long leaderSinceNanos;
    private long networkSettlesNanos;
    private int candidate;
    private long candidateSinceNanos;
    private Optional<Stall> confirmed = Optional.empty();
    private Optional<Stall> deposed = Optional.empty();
    private long deposedNanos;
    private long deposedTerm;
    private final Map<Integer, Integer> depositions = new HashMap<>();
    private long electionSinceNanos;
    private long toleratesUntilNanos;

    StallJudge(ProgressSettings settings, long nowNanos) {
        this.settings = settings;
        this.leaderSinceNanos = nowNanos;
        this.networkSettlesNanos = nowNanos;
        this.electionSinceNanos = nowNanos;
        this.toleratesUntilNanos = nowNanos;
    }

    /** Returns the stall that the reports have shown for long enough. */
    Optional<Stall> judge(StallComparison comparison, LeaderInfo now, long nowNanos) {
        if (now.nodeId() != leader || now.term() != term) {
            leader = now.nodeId();
            term = now.term();
            leaderSinceNanos = nowNanos;
        }
        if (nowNanos - deposedNanos > HOLD_SESSIONS * settings.sessionNanos()) {
            deposed = deposed.filter(stall -> comparison.isFenced(stall.nodeId()));
        }
        if (nowNanos - deposedNanos > FORGET_SESSIONS * settings.sessionNanos()) {
            depositions.clear();
        }
        Optional<Stall> found = find(comparison, nowNanos);
        int node = found.map(Stall::nodeId).orElse(0);
        if (node != candidate) {
            candidate = node;
            candidateSinceNanos = nowNanos;
        }
        confirmed = nowNanos - candidateSinceNanos >= settings.confirmNanos() ? found : Optional.empty();
        if (confirmed.isPresent() && node == leader) {
            deposed = confirmed;
            deposedNanos = nowNanos;
            if (confirmed.get().onlyAsController() && deposedTerm != term) {
                deposedTerm = term;
                depositions.merge(node, 1, Integer::sum);
            }
        }
        return confirmed;
    }

    /** A stalled disk also stops threads, links and metadata, so the causes are tried in that order. */
    private Optional<Stall> find(StallComparison comparison, long nowNanos) {
        if (comparison.isNetworkFaulty()) {
            networkSettlesNanos = nowNanos + 2 * settings.sessionNanos(); // The last link to recover is not at fault.
        }
        boolean settled = nowNanos - networkSettlesNanos >= 0;
        int doublings = Math.min(depositions.getOrDefault(leader, 0), MAX_DOUBLINGS); // P67
        long controllerLimitNanos = settings.stallNanos() << doublings;
        return comparison
                .stalledPart(Cause.DISK)
                .or(() -> comparison.stalledPart(Cause.THREAD))
                .or(() -> settled ? comparison.stalledLink() : Optional.empty())
                .or(() -> settled ? comparison.stalledPart(Cause.METADATA) : Optional.empty())
                .or(() -> comparison.stalledController(nowNanos - leaderSinceNanos, controllerLimitNanos));
    }

    /** Returns the confirmed stall, or else that of a recently deposed controller that has no mark and has not restarted. */
    Optional<Stall> unmarked(MetadataImage image) {
        deposed = deposed.filter(stall -> image.broker(stall.nodeId())
                .filter(broker -> broker.epoch() == stall.broker().brokerEpoch() && !broker.isStalled())
                .isPresent());
        return confirmed.or(() -> deposed);
    }

    /** Returns the voter that should not lead, or 0. A voter that could not help to replace it names none. */
    int suspect(Observation own, ProgressReport report, long nowNanos) {
        MetadataImage image = own.image();
        boolean canVote = Math.max(report.waitNanos(Cause.DISK), report.waitNanos(Cause.THREAD)) < settings.stallNanos()
                && image.broker(report.nodeId())
                        .filter(self -> self.liveness().shuttingDown())
                        .isEmpty();
        if (!canVote || nowNanos - toleratesUntilNanos < 0) {
            return 0;
        }
        Stream<Integer> marked = image.brokers().values().stream()
                .filter(BrokerImage::isStalled)
                .map(BrokerImage::id)
                .sorted(Comparator.comparing(node -> node != leader));
        return Stream.concat(unmarked(image).map(Stall::nodeId).stream(), marked)
                .filter(node -> node != report.nodeId() && own.voters().contains(node))
                .findFirst()
                .orElse(0);
    }

    /** Returns the suspect if a majority of the voters name it, and so can do without it, or else 0. */
    int shunned(int suspect, Set<Integer> voters, List<ProgressReport> peers, long nowNanos) {
        long agreeing = 1
                + peers.stream()
                        .filter(peer -> voters.contains(peer.nodeId()) && peer.suspect() == suspect)
                        .count();
        int shunned = 2 * agreeing > voters.size() ? suspect : 0;
        if (shunned == 0 || (leader != 0 && leader != shunned)) {
            electionSinceNanos = nowNanos;
        } else if (nowNanos - electionSinceNanos > ELECTION_SESSIONS * settings.sessionNanos()) {
            toleratesUntilNanos = nowNanos + HOLD_SESSIONS * settings.sessionNanos();
        }
        return shunned;
    }
}
