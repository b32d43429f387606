// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.WorkAcks;
import io.varve.proto.v1.WorkConfirmation;
import io.varve.proto.v1.WorkDetached;
import io.varve.proto.v1.WorkGrant;
import io.varve.proto.v1.WorkPartition;
import io.varve.proto.v1.WorkReceipt;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The nodes' side of Work streams, without transport or threads. Released records are available again at once. */
public final class FakeQueue {
    private final ToIntFunction<WorkPartition> leaders;
    private final ToLongFunction<WorkPartition> endOffsets;
    private final Map<WorkPartition, List<Entry>> partitions = new LinkedHashMap<>();
    private final List<Session> sessions = new ArrayList<>();
    private long lastAcquisition;
    private long nowMs;

    /** Every range that has arrived, in order. */
    public final List<AckRange> acks = new ArrayList<>();
    /** For each message with acknowledgements, whether the worker said that it was waiting. */
    public final List<Boolean> blocking = new ArrayList<>();

    public volatile int lockMs = 30_000;
    public volatile int expiredLocks;

    /** Replaces the answer to a range after it was applied; null keeps it. */
    public volatile Function<AckRange, @Nullable Error> answers = range -> null;

    /** If set, no partition can be attached. */
    public volatile @Nullable Error refusal;

    /** The state of one record. */
    public static final class Entry {
        public int failures;
        public boolean isDone;
        public @Nullable Session holder;
        public long acquisition;
        long deadlineMs;
    }

    public FakeQueue(ToIntFunction<WorkPartition> leaders, ToLongFunction<WorkPartition> endOffsets) {
        this.leaders = leaders;
        this.endOffsets = endOffsets;
    }

    public Session open(int node, Consumer<WorkResponse> out) {
        Session session = new Session(node, out);
        sessions.add(session);
        return session;
    }

    public List<Session> sessions() {
        return List.copyOf(sessions);
    }

    /** Returns the records of a partition by offset. */
    public List<Entry> entries(WorkPartition partition) {
        List<Entry> entries = partitions.computeIfAbsent(partition, p -> new ArrayList<>());
        for (long end = endOffsets.applyAsLong(partition); entries.size() < end; ) {
            entries.add(new Entry());
        }
        return entries;
    }

    public long count(Predicate<Entry> which) {
        return partitions.values().stream().flatMap(List::stream).filter(which).count();
    }

    public void advanceTo(long timeMs) {
        nowMs = timeMs;
        for (List<Entry> entries : partitions.values()) {
            for (Entry entry : entries) {
                if (entry.holder != null && entry.deadlineMs <= nowMs) {
                    entry.holder = null;
                    entry.failures++;
                    expiredLocks++;
                }
            }
        }
        dispatch();
    }

    /** Ends the partition's locks and attachments. */
    public void leaderChanged(WorkPartition partition) {
        entries(partition).forEach(entry -> entry.holder = null);
        for (Session session : sessions) {
            if (session.attached.remove(partition)) {
                session.detached(partition, notLeader());
            }
        }
    }

    public void dispatch() {
        for (Session session : sessions()) {
            List.copyOf(session.attached).forEach(session::grant);
        }
    }

    private static Error notLeader() {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "another node leads the partition");
    }

    /** One stream. */
    public final class Session {
        public final int node;
        public int credit;
        private final Consumer<WorkResponse> out;
        private final Set<WorkPartition> attached = new LinkedHashSet<>();
        private boolean isStarted;

        private Session(int node, Consumer<WorkResponse> out) {
            this.node = node;
            this.out = out;
        }

        public void receive(WorkRequest request) {
            assertThat(request.hasStart())
                    .as("only the first message starts a stream")
                    .isNotEqualTo(isStarted);
            switch (request.getRequestCase()) {
                case START -> isStarted = true;
                case ATTACH -> attach(request.getAttach());
                case DETACH -> attached.remove(request.getDetach());
                case CREDIT -> {
                    assertThat(request.getCredit().getRecords()).isNotZero();
                    credit += request.getCredit().getRecords();
                }
                case ACKS -> acknowledge(request.getAcks());
                default -> throw new IllegalArgumentException(request.toString());
            }
            dispatch();
        }

        /** @param isClean whether the worker has half-closed the stream, so that no failure is counted */
        public void end(boolean isClean) {
            sessions.remove(this);
            for (List<Entry> entries : partitions.values()) {
                entries.stream().filter(entry -> entry.holder == this).forEach(entry -> {
                    entry.holder = null;
                    entry.failures += isClean ? 0 : 1;
                });
            }
            dispatch();
        }

        private void attach(WorkPartition partition) {
            Error error = leaders.applyAsInt(partition) == node ? refusal : notLeader();
            if (error == null) {
                attached.add(partition);
            } else {
                detached(partition, error);
            }
        }

        private void detached(WorkPartition partition, Error error) {
            WorkDetached.Builder detached = WorkDetached.newBuilder()
                    .setTopicId(partition.getTopicId())
                    .setPartition(partition.getPartition())
                    .setError(error);
            out.accept(WorkResponse.newBuilder().setDetached(detached).build());
        }

        private void grant(WorkPartition partition) {
            WorkGrant.Builder grant = WorkGrant.newBuilder();
            List<Entry> entries = entries(partition);
            GrantedRange.Builder range = null;
            for (int offset = 0; offset < entries.size() && credit > 0; offset++) {
                Entry entry = entries.get(offset);
                if (entry.isDone || entry.holder != null) {
                    continue;
                }
                credit--;
                entry.holder = this;
                entry.acquisition = lastAcquisition + 1;
                entry.deadlineMs = nowMs + lockMs;
                int count = entry.failures + 1;
                if (range == null || range.getLastOffset() != offset - 1 || range.getDeliveryCount() != count) {
                    range = grant.addRangesBuilder().setFirstOffset(offset).setDeliveryCount(count);
                }
                range.setLastOffset(offset);
            }
            if (range != null) {
                attached.remove(partition); // Partitions take turns.
                attached.add(partition);
                grant.setTopicId(partition.getTopicId())
                        .setPartition(partition.getPartition())
                        .setLockMs(lockMs)
                        .setReceipt(WorkReceipt.newBuilder().setAcquisition(++lastAcquisition));
                out.accept(WorkResponse.newBuilder().setGrant(grant).build());
            }
        }

        private void acknowledge(WorkAcks request) {
            blocking.add(request.getBlocking());
            WorkConfirmation.Builder confirmation =
                    WorkConfirmation.newBuilder().setNumber(request.getNumber());
            for (int i = 0; i < request.getRangesCount(); i++) {
                AckRange range = request.getRanges(i);
                acks.add(range);
                Error error = apply(range);
                error = error == null ? answers.apply(range) : error;
                if (error != null) {
                    confirmation.addRefusedBuilder().setIndex(i).setError(error);
                }
            }
            out.accept(WorkResponse.newBuilder().setConfirmation(confirmation).build());
        }

        private @Nullable Error apply(AckRange range) {
            WorkPartition partition = WorkPartition.newBuilder()
                    .setTopicId(range.getTopicId())
                    .setPartition(range.getPartition())
                    .build();
            if (leaders.applyAsInt(partition) != node) {
                return notLeader();
            }
            List<Entry> entries =
                    entries(partition).subList((int) range.getFirstOffset(), (int) range.getLastOffset() + 1);
            long acquisition = range.getReceipt().getAcquisition();
            boolean isAccept = range.getAction() == AckAction.ACK_ACTION_ACCEPT;
            if (!entries.stream().allMatch(e -> e.holder == null ? isAccept : e.acquisition == acquisition)) {
                return ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE, "the lock is lost");
            }
            for (Entry entry : entries) {
                switch (range.getAction()) {
                    case ACK_ACTION_ACCEPT, ACK_ACTION_REJECT -> entry.isDone = true;
                    case ACK_ACTION_RELEASE -> entry.failures++;
                    case ACK_ACTION_RENEW -> entry.deadlineMs = nowMs + lockMs;
                    default -> {}
                }
                entry.holder = range.getAction() == AckAction.ACK_ACTION_RENEW ? entry.holder : null;
            }
            return null;
        }
    }
}
