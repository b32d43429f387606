// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.LeaderInfo;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.Observation.Voter;
import io.varve.metadata.progress.ProgressView.Contact;
import io.varve.metadata.progress.Reports.Current;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Turns a node's observations into its report, and draws conclusions from the reports of others. Every voter runs the same comparison, so the
 * verdict on a controller depends neither on that controller nor on the metadata log. <i>Confined to one loop.</i>
 */
public final class ProgressMonitor {
    private static final int DELAY_TICKS = 40;

    /** The first report may have to wait for a peer's start and for a TLS handshake in a JVM that is still warming up. */
    private static final int FIRST_CONTACT_SESSIONS = 5;

    private final ProgressSettings settings;
    private final Reports reports;
    private final StallJudge judge;
    private final Backlog.Timer flushes = new Backlog.Timer();
    private final Backlog.Timer commits = new Backlog.Timer();
    private final Backlog.Timer metadata = new Backlog.Timer();
    private final long[] delayNanos = new long[DELAY_TICKS];
    private final Set<Integer> refusing = new HashSet<>();
    private final Map<Integer, Long> eligibleSinceNanos = new HashMap<>();
    private long ticks;
    private long tickNanos;
    private long contactNanos;
    private int lastSuspect;
    private boolean reachesNoPeer;

    /**
     * What the node must do after a tick.
     *
     * @param send whether the report is due to be sent to the voters
     * @param shunned the voter whose Raft requests this voter must ignore (P67), or 0
     * @param metadataIndex the highest one that a peer has reported
     * @param controllerTerm the highest one that a peer has reported
     */
    public record Outcome(
            ProgressReport report,
            boolean send,
            Findings findings,
            int shunned,
            ProgressView view,
            long metadataIndex,
            long controllerTerm) {}

    public ProgressMonitor(ProgressSettings settings, long nowNanos) {
        this.settings = settings;
        this.reports = new Reports(settings);
        this.judge = new StallJudge(settings, nowNanos);
        this.tickNanos = nowNanos;
        this.contactNanos = nowNanos + FIRST_CONTACT_SESSIONS * settings.sessionNanos();
    }

    /** Takes a peer's report, from its request or its response. */
    public void onReport(ProgressReport report, long nowNanos) {
        reports.add(report, nowNanos);
        refusing.remove(report.nodeId());
        contactNanos = nowNanos;
    }

    /** @param refused whether the voter's host answered that the node is not running */
    public void onFailure(int voter, boolean refused) {
        if (refused) {
            refusing.add(voter);
        } else {
            refusing.remove(voter);
        }
    }

    /** Must be called every {@link ProgressSettings#tickNanos}. */
    public Outcome tick(Observation own, long nowNanos) {
        long pauseNanos = Math.max(0, nowNanos - tickNanos - settings.tickNanos());
        tickNanos = nowNanos;
        // A paused node could not have received any report.
        contactNanos += Math.min(pauseNanos, Math.max(0, nowNanos - contactNanos));
        List<ProgressReport> peers = reports.current(own.image(), nowNanos).values().stream()
                .map(Current::report)
                .filter(peer -> peer.nodeId() != own.broker().nodeId())
                .toList();
        long index =
                peers.stream().mapToLong(ProgressReport::metadataIndex).max().orElse(0);
        long term = peers.stream()
                .mapToLong(peer -> peer.quorum().controllerTerm())
                .max()
                .orElse(0);
        ProgressReport report = measure(own, index, pauseNanos, nowNanos);
        reports.add(report, nowNanos);

        Findings findings = Findings.NONE;
        Optional<Stall> stall = Optional.empty();
        int shunned = 0;
        if (settings.judges() && own.voter().isPresent()) {
            findings = findings(own, own.voter().get().leader(), nowNanos);
            stall = judge.unmarked(own.image());
            report = report.suspecting(judge.suspect(own, report, nowNanos));
            shunned = judge.shunned(report.suspect(), own.voters(), peers, nowNanos);
        }
        boolean send = ticks++ % 2 == 0 || report.suspect() != lastSuspect || isWaiting(report);
        lastSuspect = report.suspect();
        Contact contact = contact(own, report, peers, nowNanos);
        boolean superseded = contact == Contact.NO_PEER
                || (contact == Contact.EXCLUDED && !report.excluded().contains(report.nodeId()));
        return new Outcome(
                report,
                send,
                findings,
                shunned,
                new ProgressView(contact, superseded, stalledParts(report), stall),
                index,
                term);
    }

    private ProgressReport measure(Observation own, long peerIndex, long pauseNanos, long nowNanos) { // P64
        MetadataImage image = own.image();
        long flushNanos = flushes.waitNanos(own.voter().map(Voter::flushes).orElse(Backlog.NONE), nowNanos);
        long commitNanos = commits.waitNanos(own.voter().map(Voter::commits).orElse(Backlog.NONE), nowNanos);
        delayNanos[(int) (ticks % DELAY_TICKS)] = Math.max(own.local().delayNanos(), Math.max(flushNanos, pauseNanos));

        List<Wait> all = new ArrayList<>(own.local().waits());
        all.add(new Wait(Cause.DISK, "metadata log's disk", flushNanos));
        all.add(new Wait(
                Cause.METADATA,
                "copy of the metadata",
                metadata.waitNanos(new Backlog(peerIndex, image.index()), nowNanos)));
        Map<Cause, Wait> longest = new TreeMap<>();
        all.stream()
                .filter(wait -> wait.nanos() >= settings.tickNanos())
                .forEach(wait -> longest.merge(wait.cause(), wait, (a, b) -> a.nanos() >= b.nanos() ? a : b));

        return new ProgressReport(
                own.broker(),
                List.copyOf(longest.values()),
                Arrays.stream(delayNanos).max().orElse(0),
                linkWaits(own, nowNanos),
                new ProgressReport.Quorum(image.controller().epoch(), own.heartbeatWaitNanos(), commitNanos),
                image.index(),
                image.brokers().values().stream()
                        .filter(broker -> broker.fenced() || broker.isStalled())
                        .map(BrokerImage::id)
                        .toList(),
                0);
    }

    /** The time before either end of a link last became eligible does not count as a wait. */
    private Map<Integer, Long> linkWaits(Observation own, long nowNanos) {
        eligibleSinceNanos.keySet().removeIf(node -> !own.image().isEligible(node));
        own.image().brokers().values().stream()
                .filter(BrokerImage::eligible)
                .forEach(broker -> eligibleSinceNanos.putIfAbsent(broker.id(), nowNanos));
        Long ownSinceNanos = eligibleSinceNanos.get(own.broker().nodeId());
        long limitNanos = ownSinceNanos == null ? Long.MAX_VALUE : nowNanos - ownSinceNanos;
        Map<Integer, Long> links = new TreeMap<>(own.linkWaitNanos());
        links.replaceAll((node, nanos) ->
                Math.min(Math.min(nanos, limitNanos), nowNanos - eligibleSinceNanos.getOrDefault(node, nowNanos)));
        links.values().removeIf(nanos -> nanos < settings.tickNanos());
        return links;
    }

    private Findings findings(Observation own, LeaderInfo leader, long nowNanos) {
        Map<Integer, Current> current = reports.current(own.image(), nowNanos);
        var comparison = new StallComparison(settings, own, current, reports.expired(nowNanos));
        // P68: nodes that are cut off together may still reach each other, and so keep their leases.
        List<BrokerImage> silent = own.image().brokers().values().stream()
                .filter(broker -> broker.eligible() && !current.containsKey(broker.id()))
                .toList();
        return new Findings(
                judge.judge(comparison, leader, nowNanos),
                comparison.recovered(),
                silent.stream()
                        .filter(broker -> silent.size() == 1
                                && reports.isSilent(broker.id())
                                && comparison.isUnreachable(broker.id()))
                        .map(broker -> new BrokerRef(broker.id(), broker.epoch()))
                        .toList());
    }

    private boolean isWaiting(ProgressReport report) {
        return !report.waits().isEmpty()
                || !report.linkWaitNanos().isEmpty()
                || Math.max(
                                report.quorum().heartbeatWaitNanos(),
                                report.quorum().commitWaitNanos())
                        >= settings.tickNanos();
    }

    private List<Wait> stalledParts(ProgressReport report) {
        Stream<Wait> links = report.linkWaitNanos().entrySet().stream()
                .map(link -> new Wait(Cause.LINK, "replication link to node " + link.getKey(), link.getValue()));
        return Stream.concat(report.waits().stream(), links)
                .filter(wait -> wait.nanos() >= settings.stallNanos())
                .toList();
    }

    private Contact contact(Observation own, ProgressReport report, List<ProgressReport> peers, long nowNanos) { // P69
        int self = report.nodeId();
        long stallNanos = settings.stallNanos();
        boolean lacksController = own.heartbeatWaitNanos() >= stallNanos;
        List<Integer> otherVoters =
                own.voters().stream().filter(voter -> voter != self).toList();
        // A deposed controller has answered its own heartbeats until a moment ago, which does not show that it reaches
        // a peer.
        reachesNoPeer = !otherVoters.isEmpty()
                && nowNanos - contactNanos >= stallNanos + settings.confirmNanos()
                && (reachesNoPeer || lacksController || own.image().controller().nodeId() == self)
                && own.linkWaitNanos().values().stream().allMatch(nanos -> nanos >= stallNanos);
        if (reachesNoPeer) {
            return refusing.containsAll(otherVoters) ? Contact.PEERS_DOWN : Contact.NO_PEER;
        }
        boolean faulty = lacksController
                || !stalledParts(report).isEmpty()
                || peers.stream().anyMatch(peer -> peer.linkWaitNanos(self) >= stallNanos);
        boolean excluded = peers.stream()
                .anyMatch(peer -> peer.excluded().contains(self)
                        && (peer.metadataIndex() >= report.metadataIndex()
                                || report.excluded().contains(self))
                        && peer.quorum().heartbeatWaitNanos() < settings.sessionNanos());
        return faulty && excluded ? Contact.EXCLUDED : Contact.CONNECTED;
    }
}
