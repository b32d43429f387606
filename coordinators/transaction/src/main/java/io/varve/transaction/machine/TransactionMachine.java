// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.coordinator.core.UndoMap;
import io.varve.proto.Uuids;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionState;
import io.varve.record.CoordinatorPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transactional ids of one shard. An operation that has to wait for markers throws CONCURRENT_TRANSACTIONS before it changes anything, and
 * {@link TransactionPort#unblocked} reports when to run it again (T7). <i>Confined to the coordinator's loop.</i>
 */
public final class TransactionMachine implements StateMachine {
    /** A busy producer begins its next transaction within this time, and that record makes the Complete record unnecessary (T2). */
    static final long COMPLETE_DELAY_MILLIS = 250;

    /** When the memory for ids is full, a new id replaces one that has been idle for this long. */
    private static final long REPLACEABLE_IDLE_MILLIS = 3_600_000;

    private static final long RETRY_MILLIS = 500;
    private static final int EXPIRED_PER_STEP = 1000;
    private static final String EXPIRY_TIMER = "expiry";

    private final TransactionSettings settings;
    private final int epoch;
    private final int uncleanEpoch;
    private final Timers timers;
    private final TransactionPort port;
    private final CoordinatorMemory memory;
    private final UndoMap<String, IdState> ids = new UndoMap<>(IdState::heapBytes);
    private final MarkerDeliveries deliveries = new MarkerDeliveries();
    private final IdQueries queries = new IdQueries(ids, deliveries);
    private TopicsView topics = TopicsView.EMPTY;
    private long nextOffset;
    private int openCount;

    /**
     * @param epoch the leader epoch of the shard's partition
     * @param uncleanEpoch the leader epoch of that partition's last unclean recovery; 0 if there was none
     */
    public TransactionMachine(
            TransactionSettings settings,
            int epoch,
            int uncleanEpoch,
            Timers timers,
            TransactionPort port,
            CoordinatorMemory memory) {
        this.memory = memory;
        this.settings = settings;
        this.epoch = epoch;
        this.uncleanEpoch = Math.min(uncleanEpoch, epoch); // A deposed coordinator may know of a later recovery.
        this.timers = timers;
        this.port = port;
    }

    // ---- operations

    /**
     * Starts a producer instance, or gives an instance a new epoch (T5). If a transaction is open, the step aborts it and answers
     * CONCURRENT_TRANSACTIONS, and the caller repeats the operation.
     *
     * @param given the identity of an existing instance; null for a new one
     * @param newProducerId called only if an unused producer id is needed; it may throw
     */
    public Step<Answer<ProducerIdAndEpoch>> init(
            String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given, LongSupplier newProducerId) {
        requireValid(id);
        if (timeoutMillis <= 0 || timeoutMillis > settings.maxTimeout().toMillis()) { // T9
            throw new CoordinatorException(Refusals.invalidTimeout(
                    id, timeoutMillis, settings.maxTimeout().toMillis()));
        }
        IdState state = ids.get(id);
        if (state == null) {
            return create(id, timeoutMillis, given, newProducerId);
        }
        boolean missedNewEpoch = given != null && given.equals(state.previous());
        if (given != null && !missedNewEpoch && !state.isCurrent(given)) {
            return refuse(id, state, Refusals.fenced(id, state, given));
        }
        if (state.isOngoing()) {
            EndCause cause = given == null ? EndCause.END_CAUSE_FENCED : EndCause.END_CAUSE_PRODUCER;
            return abort(id, state, cause, Answer.refused(Refusals.markersPending(id)));
        }
        requireMarkersWritten(id, state);
        ProducerIdAndEpoch producer =
                missedNewEpoch && mayHandOut(state) ? state.producer() : next(state, state.producer(), newProducerId);
        cancelTimer(id);
        return write(id, state, empty(producer, given, timeoutMillis, state.decision()), Answer.of(producer));
    }

    /** T29: the records that an unclean recovery lost may have handed out any later epoch of the id's producer id. */
    private boolean isStale(IdState state) {
        return state.uncleanEpoch() < uncleanEpoch;
    }

    private boolean mayHandOut(IdState state) {
        return state.isCurrent(state.producer()) && !isStale(state);
    }

    private ProducerIdAndEpoch next(IdState state, ProducerIdAndEpoch last, LongSupplier newProducerId) {
        return isStale(state) ? ProducerIdAndEpoch.first(newProducerId) : last.next(newProducerId);
    }

    private Step<Answer<ProducerIdAndEpoch>> create(
            String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given, LongSupplier newProducerId) {
        List<IdRecord> records = new ArrayList<>();
        if (ids.newest().size() >= settings.idsPerShard()) {
            records.add(idleIds(Long.MAX_VALUE)
                    .findFirst()
                    .orElseThrow(() -> new CoordinatorException(Refusals.tooManyIds(id, settings.idsPerShard()))));
        } else if (!memory.admit(IdState.idleBytes(id))) {
            // Some applications take a new id for every transaction, and would stop for days if no id made way.
            records.add(idleIds(timers.ages().cutoff(REPLACEABLE_IDLE_MILLIS))
                    .findFirst()
                    .orElseThrow(() -> new CoordinatorException(memory.refusal(
                            "transactional id " + id + " cannot be created", "reuse transactional ids"))));
        }
        ProducerIdAndEpoch producer = ProducerIdAndEpoch.first(newProducerId);
        records.add(new IdRecord(id, empty(producer, given, timeoutMillis, null)));
        return Step.of(records, Answer.of(producer));
    }

    private IdState empty(
            ProducerIdAndEpoch producer,
            @Nullable ProducerIdAndEpoch previous,
            int timeoutMillis,
            @Nullable Decision decision) {
        return new IdState(
                TransactionState.TRANSACTION_STATE_EMPTY,
                producer,
                previous,
                timeoutMillis,
                timers.wallMillis(),
                IdState.Transaction.NONE,
                decision,
                uncleanEpoch);
    }

    /** Adds partitions at a V1 producer's request. It always writes, because a deposed coordinator may know an earlier transaction of the same epoch. */
    public Step<Answer<CoordinatorPosition>> add(
            String id, ProducerIdAndEpoch given, Collection<PartitionId> partitions) {
        requireValid(id);
        IdState state = ids.get(id);
        if (state == null || !state.isCurrent(given)) {
            return refuse(id, state, Refusals.notCurrent(id, state, given));
        }
        return partitions.isEmpty()
                ? write(id, state, state, Answer.of(position(nextOffset)))
                : grow(id, state, partitions, false);
    }

    /**
     * Answers a leader that holds a producer's first batch for a partition (T10).
     *
     * @param adds true if the write adds its partition (V2); false if the producer must have added it (V1)
     */
    public Step<Answer<CoordinatorPosition>> admit(
            String id, ProducerIdAndEpoch given, PartitionId partition, boolean adds) {
        requireValid(id);
        IdState state = ids.get(id);
        if (state == null || !state.isCurrent(given)) {
            return refuse(id, state, Refusals.notCurrent(id, state, given));
        }
        if (state.isOngoing() && state.current().contains(partition)) {
            return Step.of(
                    List.of(),
                    Answer.of(position(nextOffset))); // T11: the runtime answers when this state is committed.
        }
        return adds
                ? grow(id, state, List.of(partition), true)
                : refuse(id, state, Refusals.notAdded(id, topicName(partition) + "-" + partition.partition()));
    }

    private Step<Answer<CoordinatorPosition>> grow(
            String id, IdState state, Collection<PartitionId> partitions, boolean byWrite) {
        requireMarkersWritten(id, state); // T1
        if (!state.isOngoing()) {
            setTimer(id, state.timeoutMillis()); // T9
        }
        return write(
                id, state, state.adding(partitions, byWrite, timers.wallMillis()), Answer.of(position(nextOffset + 1)));
    }

    /**
     * Commits or aborts the open transaction (T6), and answers with the identity for the next one.
     *
     * @param v2 whether the producer takes that identity from the response
     * @param newProducerId called only if an unused producer id is needed; it may throw
     */
    public Step<Answer<ProducerIdAndEpoch>> end(
            String id, ProducerIdAndEpoch given, boolean commit, boolean v2, LongSupplier newProducerId) {
        requireValid(id);
        IdState state = ids.get(id);
        if (state != null && state.isCurrent(given) && state.isOngoing()) {
            ProducerIdAndEpoch next = v2 || state.current().addedByWrite() ? next(state, given, newProducerId) : given;
            return decide(
                    id,
                    state,
                    new Decision(given, next, commit, EndCause.END_CAUSE_PRODUCER, nextOffset),
                    Answer.of(next));
        }
        if (state != null && v2 && !commit && (state.isCurrent(given) || wasAbortedByCoordinator(state, given))) {
            return abortNothing(id, state, given, newProducerId);
        }
        Decision last = state == null ? null : state.decision();
        if (state != null
                && last != null
                && last.cause() == EndCause.END_CAUSE_PRODUCER
                && last.writer().equals(given)
                && (last.raisedEpoch() || state.isCurrent(given))) {
            // A repeat writes too, because a deposed coordinator would mistake the end of the next V1 transaction for
            // one.
            return last.commit() == commit
                    ? write(id, state, state, Answer.of(last.next()))
                    : refuse(id, state, Refusals.alreadyDecided(id, last.commit()));
        }
        if (state != null && state.isCurrent(given) && v2 && state.isPrepared()) {
            // T6: Kafka's Java client can send a commit ahead of the transaction's batches. Its retry follows them.
            return Step.of(List.of(), Answer.refused(Refusals.commitBeforeWrites(id)));
        }
        if (state != null && state.isCurrent(given)) {
            return refuse(id, state, Refusals.noOpenTransaction(id));
        }
        return refuse(
                id,
                state,
                commit ? Refusals.commitNotCurrent(id, state, given) : Refusals.notCurrent(id, state, given));
    }

    private static boolean wasAbortedByCoordinator(IdState state, ProducerIdAndEpoch given) {
        Decision last = state.decision();
        return last != null
                && last.cause() != EndCause.END_CAUSE_PRODUCER
                && last.writer().equals(given)
                && given.equals(state.previous());
    }

    /** Moves a V2 producer to its next epoch, so that writes of the epoch that it gives up are refused when they arrive (T6). */
    private Step<Answer<ProducerIdAndEpoch>> abortNothing(
            String id, IdState state, ProducerIdAndEpoch given, LongSupplier newProducerId) {
        requireMarkersWritten(id, state);
        Decision last = state.decision();
        boolean wasOpen = last != null && !state.isCurrent(given);
        ProducerIdAndEpoch next = wasOpen && mayHandOut(state) ? state.producer() : next(state, given, newProducerId);
        EndCause cause = wasOpen ? Objects.requireNonNull(last).cause() : EndCause.END_CAUSE_PRODUCER;
        IdState aborted = state.prepared(new Decision(given, next, false, cause, nextOffset), timers.wallMillis());
        cancelTimer(id);
        return write(id, state, aborted.completed(), Answer.of(next));
    }

    /** Aborts the open transaction for an operator. */
    public Step<Answer<Done>> abort(String id) {
        requireValid(id);
        IdState state = ids.get(id);
        if (state == null) {
            return refuse(id, null, Refusals.notFound(id));
        }
        if (state.isOngoing()) {
            return abort(id, state, EndCause.END_CAUSE_OPERATOR, Answer.of(Done.DONE));
        }
        boolean isDecided = state.isPrepared() && !deliveries.areWritten(id, state);
        if (isDecided && state.state() == TransactionState.TRANSACTION_STATE_PREPARE_ABORT) {
            return write(id, state, state, Answer.of(Done.DONE));
        }
        return refuse(id, state, isDecided ? Refusals.alreadyDecided(id, true) : Refusals.noOpenTransaction(id));
    }

    /** The coordinator's own abort always raises the epoch, so that the producer's later writes are refused (T6). */
    private <A> Step<A> abort(String id, IdState state, EndCause cause, A answer) {
        return decide(
                id,
                state,
                new Decision(state.producer(), state.producer().nextEpoch(), false, cause, nextOffset),
                answer);
    }

    private <A> Step<A> decide(String id, IdState state, Decision decision, A answer) {
        cancelTimer(id);
        return write(id, state, state.prepared(decision, timers.wallMillis()), answer);
    }

    /** T30: answers after a write, which a deposed coordinator cannot commit. No id is empty, so the tombstone changes nothing. */
    public static <A> Step<A> confirmed(A answer) {
        return Step.of(List.of(new IdRecord("", null)), answer);
    }

    /** T3: a refusal rewrites the id's record, so that a deposed coordinator cannot give it. */
    private <A> Step<Answer<A>> refuse(String id, @Nullable IdState state, Error refusal) {
        return Step.of(List.of(new IdRecord(id, state)), Answer.refused(refusal));
    }

    private <A> Step<A> write(String id, IdState before, IdState after, A answer) {
        IdState stored = after.producer().id() == before.producer().id() ? after : after.withUncleanEpoch(uncleanEpoch);
        return new Step<>(List.of(new IdRecord(id, stored)), answer, true, true, committed -> {
            if (committed) {
                onCommitted(id, before, stored);
            } else {
                port.unblocked(id);
            }
        });
    }

    private void onCommitted(String id, IdState before, IdState after) {
        queries.committed(id, after);
        countOpen((after.isOngoing() ? 1 : 0) - (before.isOngoing() ? 1 : 0));
        if (before.isOngoing() && after.isPrepared()) { // T2: the commit point
            Decision decision = Objects.requireNonNull(after.decision());
            port.decided(id, decision.commit(), decision.cause());
            writeMarkers(id, after);
        } else if (!after.isPrepared()) {
            deliveries.remove(id);
        }
    }

    private void countOpen(int change) {
        openCount += change;
        port.openCountChanged(change);
    }

    private CoordinatorPosition position(long offset) {
        return new CoordinatorPosition(epoch, offset);
    }

    private static void requireValid(String id) {
        if (id.isEmpty() || id.length() > TransactionSettings.ID_LENGTH_MAX) {
            throw new CoordinatorException(Refusals.invalidId(id));
        }
    }

    // ---- markers

    private void writeMarkers(String id, IdState state) {
        Decision decision = Objects.requireNonNull(state.decision());
        TransactionPort.Markers markers = port.writeMarkers(
                decision.marker(epoch),
                position(decision.offset()),
                state.current().partitions(),
                () -> {
                    setTimer(id, COMPLETE_DELAY_MILLIS);
                    port.unblocked(id);
                });
        deliveries.put(id, decision, markers);
    }

    private void requireMarkersWritten(String id, IdState state) {
        if (state.isPrepared() && !deliveries.areWritten(id, state)) {
            throw new CoordinatorException(Refusals.markersPending(id));
        }
    }

    // ---- timers

    /** An id has one timer: the timeout of its open transaction, or the delay of its Complete record. */
    private void setTimer(String id, long delayMillis) {
        timers.set(timerKey(id), delayMillis, RETRY_MILLIS, () -> {
            IdState state = ids.get(id);
            if (state != null && state.isOngoing()) {
                return abort(id, state, EndCause.END_CAUSE_TIMEOUT, Done.DONE);
            }
            boolean isComplete = state != null && state.isPrepared() && deliveries.areWritten(id, state);
            return isComplete
                    ? write(id, Objects.requireNonNull(state), state.completed(), Done.DONE)
                    : Step.of(List.of(), Done.DONE);
        });
    }

    private void cancelTimer(String id) {
        timers.cancel(timerKey(id));
    }

    private static String timerKey(String id) {
        return "id " + id;
    }

    private void scheduleExpiry(long delayMillis) {
        timers.set(EXPIRY_TIMER, delayMillis, RETRY_MILLIS, () -> {
            List<IdRecord> expired = idleIds(
                            timers.ages().cutoff(settings.idExpiry().toMillis()))
                    .limit(EXPIRED_PER_STEP)
                    .toList();
            scheduleExpiry(
                    expired.size() == EXPIRED_PER_STEP
                            ? RETRY_MILLIS
                            : settings.expiryCheck().toMillis());
            return new Step<>(expired, Done.DONE, true, false, Step.Ending.NONE);
        });
    }

    /** Returns tombstones for the ids that were last used before this time and have no markers outstanding (T9), the oldest first. */
    private Stream<IdRecord> idleIds(long beforeMillis) {
        return ids.newest().entrySet().stream()
                .filter(one -> one.getValue().isIdle() && one.getValue().updatedMillis() < beforeMillis)
                .map(one -> new IdRecord(one.getKey(), null));
    }

    // ---- queries of the committed state

    /** @throws CoordinatorException if the id is unknown */
    public TransactionDescription describe(String id) {
        return queries.describe(id, topics);
    }

    /** Returns the first {@code limit} matching ids after the request's page token, which is an id, in ascending order and without partitions. */
    public List<TransactionDescription> list(ListTransactionsRequest request, int limit) {
        return queries.list(request, limit);
    }

    private String topicName(PartitionId partition) {
        TopicsView.Topic topic = topics.topic(partition.topicId());
        return topic == null ? Uuids.toText(partition.topicId()) : topic.name();
    }

    // ---- the runtime

    @Override
    public void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        IdRecord record = IdRecord.decode(offset, Objects.requireNonNull(key, "a record has no key"), value);
        ids.load(record.id(), record.state());
    }

    @Override
    public void begin(TopicsView view) {
        topics = view;
        ids.newest().forEach((id, state) -> {
            queries.committed(id, state);
            if (state.isOngoing()) { // T9: the clock of the previous coordinator may have been ahead.
                long leftMillis = state.current().startMillis() + state.timeoutMillis() - timers.wallMillis();
                setTimer(id, Math.min(leftMillis, state.timeoutMillis()));
                countOpen(1);
            } else if (state.isPrepared()) { // T13
                writeMarkers(id, state);
            }
        });
        scheduleExpiry(settings.expiryCheck().toMillis());
    }

    @Override
    public void replay(long offset, Entry entry) {
        IdRecord record = (IdRecord) entry;
        ids.write(offset, record.id(), record.state());
        nextOffset = offset + 1;
    }

    @Override
    public void snapshot(long offset) {
        nextOffset = Math.max(nextOffset, offset);
    }

    @Override
    public void revertTo(long offset) {
        ids.revertTo(offset);
        nextOffset = offset;
    }

    @Override
    public void forgetBefore(long offset) {
        ids.forgetBefore(offset);
    }

    @Override
    public long heapBytes() {
        return ids.heapBytes();
    }

    @Override
    public void topicsChanged(TopicsChange change) {
        topics = change.now();
    }

    @Override
    public void end() {
        countOpen(-openCount);
        deliveries.cancelAll().forEach(port::unblocked);
    }
}
