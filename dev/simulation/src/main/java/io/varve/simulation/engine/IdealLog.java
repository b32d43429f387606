// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.Applied;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.machine.MetadataMachine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The controllers' Raft log, without Raft: commands become committed in one order, for ever, while a majority of voters is up and connected to the leader.
 * Everything else that Raft may do to its users happens: leaders fail over with a delay, a deposed one believes in itself for a while, its last commands are
 * committed by the next leader or lost, commands are committed late or twice, answers get lost, voters apply late or jump over many commands at once. And
 * if a majority has forgotten something, because a voter's disk was set back, it is forgotten.
 */
public final class IdealLog {
    static final long RETRY_NANOS = 50_000_000L;

    private static final long TICK_NANOS = 100_000_000L;
    private static final long COMMIT_NANOS = 1_500_000L;
    private static final long APPLY_NANOS = 1_000_000L;

    private final Scheduler scheduler;
    private final SimRandom random;
    private final MetadataMachine machine;
    private final Reach reach;
    private final Electorate electorate;
    private final List<IdealCommit> commits = new ArrayList<>();
    private final Deque<IdealEntry> uncommitted = new ArrayDeque<>(); // of the leader
    private MetadataImage first = MetadataImage.EMPTY; // of this generation
    private MetadataImage image = MetadataImage.EMPTY;
    private @Nullable Voter leader;
    private long term;
    private long index;
    private boolean termBegun; // the leader's first entry, which no listener sees, is committed
    private boolean committing;
    private long leaderlessSince;
    private long patienceNanos;
    private long electionMaxNanos = 1_500_000_000L;
    private double lostReplies;
    private double duplicates;
    private double jumps = 0.02;
    private long elections;
    private int granted;
    private Consumer<MetadataImage> commitListener = image -> {};

    public IdealLog(Scheduler scheduler, SimRandom random, Reach reach) {
        this.scheduler = scheduler;
        this.random = random.stream("ideal log");
        this.machine = new MetadataMachine();
        this.reach = reach;
        this.electorate = new Electorate(reach);
        drawPatience();
        scheduler.after(TICK_NANOS, "raft tick", this::tick);
    }

    /** Whether messages get from one node to another. */
    @FunctionalInterface
    public interface Reach {
        boolean reaches(int from, int to);
    }

    /** A voter of the quorum's formation; all of them before time passes. */
    public void addVoter(NodeProcess process) {
        electorate.form(new Voter(this, process, random.stream("voter", process.node()), 0));
    }

    /** Who votes. */
    public VoterSet voters() {
        return electorate.decided();
    }

    /**
     * In every new process of a voter. The listener is called in events of that process, first with an image.
     *
     * @return where its controller's commands go, until the process ends
     */
    public Voter start(int voter, QuorumListener listener) {
        Voter one = voter(voter);
        one.start(listener);
        return one;
    }

    // ---- who votes

    /** Whether a node that starts has a vote that counts. One that was only promised, or taken away, is forgotten. */
    public boolean resumes(int node) {
        Voter voter = electorate.on(node);
        if (voter != null && !electorate.counts(voter)) {
            electorate.remove(node);
        }
        return electorate.on(node) != null;
    }

    /** The node gets a vote with an empty disk of its own, under a new name. It counts when that is decided. */
    public void grant(NodeProcess process) {
        granted++;
        electorate.add(new Voter(this, process, random.stream("granted", granted), granted));
    }

    /** The node has heard that it does not vote any more; or its disk is gone, and nothing is left of its vote but the name. */
    public void endVote(int node) {
        Voter gone = electorate.on(node);
        leader = leader == gone ? null : leader;
        electorate.remove(node);
    }

    /** Whether the quorum promises to forget nothing, and to go on, if it loses this disk. */
    public boolean outlives(int node) {
        return electorate.outlives(node, commits.size());
    }

    /** As whom a node votes, or will. */
    public VoterSet.Voter voterOn(int node) {
        return voter(node).self();
    }

    /** Nodes whose voters the leader hears. */
    public Set<Integer> reachable() {
        Voter by = leader;
        return by == null
                ? Set.of()
                : electorate.followers(by).stream().map(Voter::node).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Another one leads, if it can. */
    public void handOver(int node) {
        Voter next = electorate.on(node);
        if (next != null && next != leader && canLead(next)) {
            crown(next);
        }
    }

    /**
     * The leader has others decide with it who votes from now on: at once, or not at all. Majorities of both must be there, and who is new must have caught
     * up.
     */
    public boolean changeVoters(VoterSet from, List<VoterSet.Voter> to) {
        Voter by = leader;
        VoterSet next = new VoterSet(index + 1, to);
        if (by == null || !isLeading(by, term) || !canLead(by) || !from.equals(voters()) || !next.contains(by.name())) {
            return false;
        }
        if (!electorate.agrees(by, next, commits.size())) {
            return false;
        }
        index++; // its entry carries no command
        electorate.decide(next);
        scheduler.trace().event(scheduler.now(), by.node(), "voters", next);
        return true;
    }

    // ---- what it has

    /** The newest that was applied on this voter. */
    public MetadataImage image(int voter) {
        return voter(voter).image();
    }

    /** The newest that is committed. */
    public MetadataImage committed() {
        return image;
    }

    /** The true leader; 0 while there is none. Others may believe that they are. */
    public int leader() {
        return leader == null ? 0 : leader.node();
    }

    /** Whether this voter believes that it leads and has said so to its listener. */
    public boolean isReady(int voter) {
        return voter(voter).isReady();
    }

    public long term() {
        return term;
    }

    /** Whether this voter hears from the leader, so that it cannot be behind without knowing. */
    public boolean isInTouch(int voter) {
        Voter one = electorate.on(voter);
        return one != null && (one.hangs() || reaches(one));
    }

    /** Told of every entry at the moment of its commit, in order. */
    public void onCommit(Consumer<MetadataImage> listener) {
        commitListener = listener;
    }

    public byte @Nullable [] lastCommand() {
        return commits.isEmpty() ? null : commit(commits.size() - 1).entry().bytes;
    }

    public long elections() {
        return elections;
    }

    // ---- faults

    /** Another voter is elected although nothing is wrong with the leader, which hears of it late. */
    public void failover() {
        Voter old = leader;
        if (old != null) {
            elect(old);
        }
    }

    /** Probabilities that a command's answer is lost, and that it is committed twice. */
    public void setAmbiguity(double lost, double twice) {
        lostReplies = lost;
        duplicates = twice;
    }

    /** Probability that a voter which is behind gets a snapshot instead of the commands. */
    public void setSnapshots(double probability) {
        jumps = probability;
    }

    /** The voter on this node, if there is one, applies that much later, on average; 0 for as soon as possible. */
    public void slowApply(int voter, long meanNanos) {
        Voter slow = electorate.on(voter);
        if (slow != null) {
            slow.setSlowNanos(meanNanos);
        }
    }

    /** Keeps what a node's disk has of the log, if it votes, to be put back later. */
    public void rememberDisk(int node) {
        Voter voter = electorate.on(node);
        if (voter != null) {
            voter.disk().remember();
        }
    }

    /** Whether the quorum promises to forget nothing if this node's disk becomes what it was. */
    public boolean outlivesRestoreOf(int node) {
        return electorate.outlivesRestoreOf(node, commits.size());
    }

    /** The node's disk is as it was remembered last; its process must have ended. */
    public void restoreDisk(int node) {
        Voter voter = electorate.on(node);
        if (voter != null) {
            voter.disk().restore();
            leader = leader == voter ? null : leader; // it no longer has what it committed
        }
    }

    /** What a forced recovery from this node would start with; null if the node has no usable vote. */
    public @Nullable MetadataImage storedOn(int node) {
        Voter voter = electorate.on(node);
        return voter != null && electorate.counts(voter) && !voter.disk().isForgetful()
                ? imageAfter(voter.disk().stored())
                : null;
    }

    /** P50: the survivor is the only voter of the next generation. All processes must have ended. */
    public void recoverFrom(int survivor) {
        first = Generations.next(Objects.requireNonNull(storedOn(survivor)));
        image = first;
        index = first.index();
        term = first.term();
        leader = null;
        commits.clear();
        uncommitted.clear();
        grant(voter(survivor).process());
        electorate.keepOnly(survivor, index);
        commitListener.accept(first);
    }

    // ---- who leads

    private void tick() {
        scheduler.after(TICK_NANOS, "raft tick", this::tick);
        Voter now = leader;
        if (now != null && now.up() && now.believesToLead() && hasMajority(now)) {
            leaderlessSince = scheduler.now();
            electorate.recoverTheForgetful(now, commits.size());
            commitLater();
        } else if (scheduler.now() - leaderlessSince > patienceNanos) {
            elect(null);
        }
        electorate.all().forEach(voter -> {
            voter.pump();
            voter.hear(voters());
        });
    }

    private void drawPatience() {
        patienceNanos = random.between(300_000_000L, electionMaxNanos);
    }

    /** Limits the time for which a quorum that can elect a leader stays without one. */
    public void electWithin(long nanos) {
        electionMaxNanos = nanos;
    }

    private void elect(@Nullable Voter not) {
        List<Voter> candidates = new ArrayList<>();
        for (Voter voter : electorate.counting()) {
            if (voter != not && canLead(voter)) {
                candidates.add(voter);
            }
        }
        if (!candidates.isEmpty()) {
            crown(random.pick(candidates));
        }
    }

    private boolean canLead(Voter voter) {
        return electorate.counts(voter) && voter.up() && !voter.hangs() && hasMajority(voter);
    }

    private void crown(Voter next) {
        Voter old = leader;
        long oldTerm = term;
        elections++;
        term++;
        leader = next;
        termBegun = false;
        leaderlessSince = scheduler.now();
        drawPatience();
        // What the old leader had not committed: a beginning of it may have reached the new one.
        int kept = random.nextInt(uncommitted.size() + 1);
        while (uncommitted.size() > kept) {
            uncommitted.removeLast();
        }
        if (old != null && old != next) {
            old.stepDownLate(oldTerm, electorate.connected(old, next), random);
        }
        forgetWhatNobodyKnows(next);
        scheduler.trace().event(scheduler.now(), next.node(), "raft election", term);
        next.lead(term);
        commitLater();
    }

    private boolean hasMajority(Voter of) {
        return electorate.isMajority(electorate.followers(of).size())
                && !of.disk().isForgetful();
    }

    /** Never happens unless a voter takes part that was set back. */
    private void forgetWhatNobodyKnows(Voter next) {
        int known = electorate.followers(next).stream()
                .mapToInt(voter -> voter.disk().stored())
                .max()
                .orElse(0);
        if (known < commits.size()) {
            commits.subList(known, commits.size()).clear();
            image = imageAfter(known);
            index = image.index();
            electorate.all().forEach(voter -> voter.disk().cut(known));
        }
    }

    // ---- commands

    /** Overtaken, now and then, by everything that is said for seconds: its sender has long asked again. */
    void append(Voter by, IdealEntry entry) {
        if (duplicates > 0 && random.chance(duplicates)) {
            scheduler.after(random.logUniform(50_000_000L, 4_000_000_000L), "raft late", () -> add(by, entry));
        } else {
            add(by, entry);
        }
    }

    private void add(Voter by, IdealEntry entry) {
        if (by != leader || entry.term != term) {
            return; // a deposed leader's: nobody will ever see it
        }
        uncommitted.add(entry);
        commitLater();
    }

    private void commitLater() {
        if (committing || (uncommitted.isEmpty() && termBegun)) {
            return;
        }
        committing = true;
        long of = term;
        scheduler.at(
                scheduler.now() + COMMIT_NANOS / 2 + random.exponential(COMMIT_NANOS),
                leader(),
                "raft commit",
                null,
                () -> {
                    committing = false;
                    if (term == of) {
                        commit();
                    } else {
                        commitLater();
                    }
                });
    }

    private void commit() {
        Voter by = leader;
        if (by == null || !by.up() || by.hangs() || !by.believesToLead() || !hasMajority(by)) {
            return; // the tick tries again, or elects another
        }
        while (!uncommitted.isEmpty()) {
            commit(uncommitted.remove());
        }
        if (!termBegun) {
            // A leader's first entry carries no command, but has an index.
            termBegun = true;
            index++;
        }
        electorate.followers(by).forEach(voter -> voter.disk().store(commits.size()));
        electorate.all().forEach(Voter::pump);
        by.becomeReady();
    }

    private void commit(IdealEntry entry) {
        index++;
        Applied applied = machine.apply(image, new ApplyContext(index, entry.term), entry.bytes);
        if (applied.fatal().isPresent()) {
            throw new IllegalStateException(
                    "metadata entry " + index + ": " + applied.fatal().get());
        }
        image = applied.image();
        commits.add(new IdealCommit(
                entry, new ApplyReply(index, entry.term, applied.result()), applied.delta(), image, scheduler.now()));
        commitListener.accept(image);
        scheduler.trace().fact(index * 31 + applied.delta().records().size());
        if (random.chance(duplicates)) {
            IdealEntry again = new IdealEntry(entry.bytes, entry.term, null, null);
            long delay = random.logUniform(1_000_000L, 2_000_000_000L);
            scheduler.after(delay, "raft duplicate", () -> repeat(again));
        }
    }

    private void repeat(IdealEntry again) {
        if (again.term == term) {
            uncommitted.add(again);
            commitLater();
        }
    }

    // ---- for the voters

    int size() {
        return commits.size();
    }

    IdealCommit commit(int number) {
        return commits.get(number);
    }

    MetadataImage imageAfter(int count) {
        return count == 0 ? first : commits.get(count - 1).image();
    }

    /** Whether this voter hears what is committed. */
    boolean reaches(Voter voter) {
        Voter from = leader;
        if (from == voter) {
            return true;
        }
        // A deposed leader that heard of anything newer would know that it is deposed.
        return from != null && from.up() && !voter.believesToLead() && electorate.follows(voter, from);
    }

    boolean isLeading(Voter voter, long inTerm) {
        return voter == leader && inTerm == term && termBegun;
    }

    long applyNanos() {
        return APPLY_NANOS;
    }

    double lostReplies() {
        return lostReplies;
    }

    double snapshotChance(int behind) {
        return behind > 100 ? 0.5 : jumps;
    }

    private Voter voter(int node) {
        Voter voter = electorate.on(node);
        if (voter == null) {
            throw new IllegalArgumentException("node " + node + " is no voter");
        }
        return voter;
    }
}
