// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.RejectReason;
import io.varve.replication.StartMoved;
import java.util.ArrayList;
import java.util.List;

/**
 * The trims of one leader epoch that are on the leader's disk and wait for the other replicas (P45). A trim succeeds when every member of the maximal ISR
 * and of the ELR has reported a durable log start offset at or above it. <i>Confined to the partition loop.</i>
 */
final class Trims {
    /** Longer than a silent follower stays in the ISR (P23), and shorter than the request timeout of Kafka's clients. */
    static final long TIMEOUT_NANOS = 15_000_000_000L;

    static final int WAITING_MAX = 1024;

    private static final class Waiting {
        final long offset;
        final StartMoved answer;
        boolean hasDeadline; // The log's completion carries no time, so the next turn sets it.
        long deadlineNanos;

        Waiting(long offset, StartMoved answer) {
            this.offset = offset;
            this.answer = answer;
        }
    }

    private final LedEpoch epoch;
    private final Followers followers;
    private final List<Waiting> waiting = new ArrayList<>(0); // by offset, because the log start offset never falls
    private long requested;
    private long acknowledged;

    Trims(LedEpoch epoch, Followers followers) {
        this.epoch = epoch;
        this.followers = followers;
        // The leader was a member of the ISR or ELR, so its own disk has every trim that an earlier leader
        // acknowledged.
        this.acknowledged = epoch.log.durableStartOffset();
    }

    /** Returns the listener for the leader's own log; it passes a success on to {@code answer} when the other replicas have the trim. */
    StartMoved onceReplicated(StartMoved answer) {
        return new StartMoved() {
            @Override
            public void moved(long logStartOffset) {
                add(new Waiting(logStartOffset, answer));
            }

            @Override
            public void refused(RejectReason reason, String message) {
                answer.refused(reason, message);
            }
        };
    }

    private void add(Waiting trim) {
        requested = Math.max(requested, trim.offset);
        if (epoch.hasEnded()) {
            fail(trim, RejectReason.NOT_LEADER_OR_FOLLOWER, "leader epoch " + epoch.leaderEpoch + " has ended");
        } else if (waiting.size() >= WAITING_MAX) {
            fail(
                    trim,
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    WAITING_MAX + " trims are already waiting for the other replicas");
        } else {
            waiting.add(trim);
        }
    }

    /** Whether a follower has every acknowledged trim on disk, which it must before it joins the ISR. */
    boolean areStoredBy(FollowerSession follower) {
        return follower.durableStartOffset() >= acknowledged;
    }

    /** Answers the trims that are decided, and sets the log start offset that each follower must store. */
    void work(List<Integer> maximalIsr, List<Integer> elr, long nowNanos) {
        for (FollowerSession follower : followers.all()) {
            // A member has the trims of earlier epochs. Not asking for them saves a checkpoint per partition at a
            // failover.
            boolean isMember = maximalIsr.contains(follower.node);
            follower.pusher.requireStart(isMember ? requested : Math.max(requested, acknowledged));
        }
        if (!waiting.isEmpty()) {
            waiting.removeIf(trim -> decide(trim, maximalIsr, elr, nowNanos));
        }
    }

    private boolean decide(Waiting trim, List<Integer> maximalIsr, List<Integer> elr, long nowNanos) {
        if (!trim.hasDeadline) {
            trim.hasDeadline = true;
            trim.deadlineNanos = nowNanos + TIMEOUT_NANOS;
        }
        List<Integer> missing = followers.all().stream()
                .filter(follower -> follower.durableStartOffset() < trim.offset)
                .map(follower -> follower.node)
                .filter(node -> maximalIsr.contains(node) || elr.contains(node))
                .toList();
        List<Integer> down = missing.stream()
                .filter(node -> elr.contains(node) && !epoch.members().isEligible(node))
                .toList();
        if (missing.isEmpty()) {
            acknowledged = Math.max(acknowledged, trim.offset);
            trim.answer.moved(trim.offset);
        } else if (!down.isEmpty()) {
            fail(
                    trim,
                    RejectReason.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                    "the replicas on nodes " + down + " are offline and may be elected later");
        } else if (nowNanos - trim.deadlineNanos >= 0) {
            fail(
                    trim,
                    RejectReason.REQUEST_TIMED_OUT,
                    "the replicas on nodes " + missing + " did not confirm it within " + TIMEOUT_NANOS / 1_000_000_000L
                            + " s");
        } else {
            return false;
        }
        return true;
    }

    /** The epoch has ended (P5). */
    void failAll(RejectReason reason, String why) {
        waiting.forEach(trim -> fail(trim, reason, why));
        waiting.clear();
    }

    private void fail(Waiting trim, RejectReason reason, String why) {
        trim.answer.refused(
                reason,
                "partition " + epoch.name + ": the leader deleted the records before offset " + trim.offset + ", but "
                        + why
                        + "; another leader could serve them again, so repeat the request when the replicas are in sync");
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }
}
