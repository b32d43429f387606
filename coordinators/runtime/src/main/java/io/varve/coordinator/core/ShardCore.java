// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.loop.Ages;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.Sizes;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One shard: a state machine and the partition that stores it. The records of operations are appended together, with one write in flight at a time,
 * and each operation is answered when its records are committed. This core is the only writer of its partition and appends nothing behind a rejected
 * write, so it knows every offset in advance. *Not thread-safe.*
 */
public final class ShardCore<M extends StateMachine> {
    /** The state of a shard on this node. */
    public enum Role {
        FOLLOWING,
        LOADING,
        ACTIVE,
        /** The log has a record that this node cannot read. */
        BROKEN
    }

    /** The most operations that may wait for the log. A longer queue would only add latency. */
    static final int WAITING_MAX = 20_000;

    private static final long RETRY_MILLIS = 500;
    private static final int LOADED_BYTES_MAX = 64 << 20;

    private final String name;
    private final Function<Timers, M> machines;
    private final ShardPort port;
    private final int maxBatchBytes;
    private final Timers timers = new Timers();
    private final Deque<OpenWrite> writes = new ArrayDeque<>(); // the first may be in flight, and the last may be open
    private Role role = Role.FOLLOWING;
    private TopicsView topics = TopicsView.EMPTY;
    private @Nullable M machine; // while loading or active
    private int epoch;
    private boolean inFlight;
    private boolean isGathering;
    private long committedOffset; // the end of the committed or loaded records
    private long nextOffset; // the offset of the next record
    private long loadEndOffset;
    private int waiting;
    private String broken = "";

    /**
     * @param name the partition's name, for messages
     * @param machines creates an empty state machine that uses the given timers
     * @param maxBatchBytes the largest batch that the log accepts
     */
    public ShardCore(String name, Function<Timers, M> machines, ShardPort port, int maxBatchBytes) {
        this.name = name;
        this.machines = machines;
        this.port = port;
        this.maxBatchBytes = maxBatchBytes;
    }

    /** Returns the leader epoch of the current or most recent leadership. */
    public int epoch() {
        return epoch;
    }

    public Role role() {
        return role;
    }

    /** Sets the clock. Call it before every event. */
    public void now(long steadyMillis, long wallMillis, Ages ages) {
        timers.now(steadyMillis, wallMillis, ages);
    }

    /** Sets a clock that has no gaps. */
    public void now(long steadyMillis, long wallMillis) {
        now(steadyMillis, wallMillis, Ages.at(wallMillis));
    }

    /** Returns when {@link #fireTimers} next has work, or {@link Long#MAX_VALUE} if no timer is set. */
    public long nextTimerMillis() {
        return timers.nextMillis();
    }

    /** Returns the estimated heap of the state that is loaded so far. */
    public long heapBytes() {
        return machine == null ? 0 : machine.heapBytes();
    }

    /** Extrapolates the heap that the rest of a running load will take. */
    public long unloadedBytes(long startOffset) {
        boolean hasProgress = role == Role.LOADING && committedOffset > startOffset;
        return hasProgress
                ? (long) ((double) heapBytes() * (loadEndOffset - committedOffset) / (committedOffset - startOffset))
                : 0;
    }

    // ---- the log

    /** Starts a leadership by loading all records below the log end offset, which are committed or will be (P17). */
    public void lead(int newEpoch, long endOffset) {
        unload(notCoordinator("this node is reloading the partition"));
        epoch = newEpoch;
        role = Role.LOADING;
        machine = machines.apply(timers);
        committedOffset = 0;
        loadEndOffset = endOffset;
        port.load(epoch, endOffset);
    }

    /** Ends the leadership, unless the epoch is stale. */
    public void follow(int newEpoch) {
        if (newEpoch >= epoch) {
            unload(notCoordinator("this node is no longer the leader"));
            role = Role.FOLLOWING;
        }
    }

    /**
     * Applies consecutive batches that were read for this epoch. The buffer is only borrowed.
     *
     * @return whether more batches are needed
     */
    public boolean loaded(int ofEpoch, ByteBuffer run) {
        if (!isLoading(ofEpoch)) {
            return false;
        }
        M loading = Objects.requireNonNull(machine);
        try {
            BatchReader records = BatchReader.withControl(run, LOADED_BYTES_MAX);
            while (records.hasNext()) {
                LogRecord r = records.next();
                if (r.offset() >= committedOffset && r.offset() < loadEndOffset) {
                    load(loading, records, r);
                }
            }
            committedOffset = Math.max(committedOffset, records.nextOffset());
        } catch (RuntimeException e) {
            fail("loading " + name + " at offset " + committedOffset, e);
            return false;
        }
        if (committedOffset >= loadEndOffset) {
            loadEnded(ofEpoch);
            return false;
        }
        return true;
    }

    private static void load(StateMachine loading, BatchReader batch, LogRecord record) {
        if (batch.isControl()) {
            loading.loadMarker(record.offset(), Objects.requireNonNull(batch.marker()));
        } else if (batch.isTransactional()) {
            loading.loadTransactional(
                    record.offset(), batch.producerId(), batch.producerEpoch(), record.key(), record.value());
        } else {
            loading.load(record.offset(), record.key(), record.value());
        }
    }

    /** Finishes the load: the end offset is reached, or the log has no records below it. */
    public void loadEnded(int ofEpoch) {
        if (!isLoading(ofEpoch)) {
            return;
        }
        M loading = Objects.requireNonNull(machine);
        committedOffset = loadEndOffset;
        nextOffset = loadEndOffset;
        loading.snapshot(committedOffset);
        role = Role.ACTIVE;
        loading.begin(topics);
    }

    /** The write in flight is committed. */
    public void appended(int ofEpoch, long baseOffset) {
        OpenWrite done = writes.peekFirst();
        if (!isInFlight(ofEpoch) || done == null) {
            return;
        }
        if (baseOffset != done.baseOffset) {
            lost(ofEpoch, "its records are at offset " + baseOffset + " instead of " + done.baseOffset);
            return;
        }
        writes.removeFirst();
        inFlight = false;
        committedOffset = done.endOffset();
        M active = Objects.requireNonNull(machine);
        if (writes.isEmpty()) {
            active.snapshot(committedOffset);
        }
        active.forgetBefore(committedOffset);
        end(done, null);
        send();
    }

    /** The write in flight is not in the log and never will be. It is rolled back, together with all writes behind it. */
    public void refused(int ofEpoch, String why) {
        if (!isInFlight(ofEpoch)) {
            return;
        }
        inFlight = false;
        Objects.requireNonNull(machine).revertTo(committedOffset);
        undoTimers();
        nextOffset = committedOffset;
        endAll(ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, name + " rejected the write: " + why));
    }

    /** Timers are not part of a snapshot. Without this, a session whose removal was rolled back would have no timeout any more. */
    private void undoTimers() {
        writes.reversed().forEach(write -> write.timers.reversed().forEach(timers::undo));
    }

    /** The outcome of the write in flight is unknown, or the log could not be read. The state is dropped and loaded again. */
    public void lost(int ofEpoch, String why) {
        if (ofEpoch != epoch || (role != Role.ACTIVE && role != Role.LOADING)) {
            return;
        }
        unload(notCoordinator(why));
        role = Role.LOADING;
        // The delay prevents a busy loop on a log that cannot be read.
        timers.set("load", RETRY_MILLIS, -1, () -> {
            port.reload(ofEpoch);
            return Step.of(List.of(), Done.DONE);
        });
    }

    /** Between {@link #lost} and the next load there is no machine. */
    private boolean isLoading(int ofEpoch) {
        return role == Role.LOADING && ofEpoch == epoch && machine != null;
    }

    private boolean isInFlight(int ofEpoch) {
        return role == Role.ACTIVE && ofEpoch == epoch && inFlight;
    }

    // ---- operations

    /** Runs an operation, and answers it when its records and all earlier ones are committed. */
    public <A> void write(Function<? super M, Step<A>> operation, Reply<? super A> reply) {
        Error refusal = refusal();
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        M active = Objects.requireNonNull(machine);
        Step<A> step;
        List<Timers.Change> changes;
        timers.startRecording();
        try {
            step = operation.apply(active);
        } catch (RuntimeException e) {
            reply.failed(errorOf(e));
            return;
        } finally {
            changes = timers.stopRecording();
        }
        take(step, changes, error -> {
            step.ending().ended(error == null);
            if (error == null) {
                reply.answered(step.answer());
            } else {
                reply.failed(error);
            }
        });
    }

    /** Runs operations whose records share one write, even if none is in flight. The second would otherwise wait for the first one's commit. */
    public void together(Runnable operations) {
        isGathering = true;
        try {
            operations.run();
        } finally {
            isGathering = false;
            send();
        }
    }

    /** Runs a query, which receives the offset of the committed snapshot. */
    public <A> void read(BiFunction<? super M, Long, A> operation, Reply<? super A> reply) {
        Error refusal = refusal();
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        try {
            reply.answered(operation.apply(Objects.requireNonNull(machine), committedOffset));
        } catch (RuntimeException e) {
            reply.failed(errorOf(e));
        }
    }

    private Error errorOf(RuntimeException thrown) {
        if (thrown instanceof CoordinatorException expected) {
            return expected.error();
        }
        port.failed("an operation on " + name, thrown);
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                name + ": the operation failed; see the node's log for the cause");
    }

    /** Runs the operations of all timers that are due. */
    public void fireTimers() {
        for (Timers.Timer timer = timers.due(); timer != null; timer = timers.due()) {
            fire(timer);
        }
    }

    private void fire(Timers.Timer timer) {
        Supplier<Step<Done>> operation = timer.operation();
        if (role != Role.ACTIVE) {
            var unused = operation.get();
            return;
        }
        write(machineIgnored -> operation.get(), Reply.of(done -> {}, error -> {
            if (role == Role.ACTIVE && timer.retryMillis() >= 0 && !timers.isSet(timer.key())) {
                timers.set(timer.key(), timer.retryMillis(), timer.retryMillis(), operation);
            }
        }));
    }

    /** Passes the change to an active machine. A machine that is still loading gets the newest view when it begins. */
    public void topicsChanged(TopicsChange change) {
        topics = change.now();
        if (role == Role.ACTIVE) {
            Objects.requireNonNull(machine).topicsChanged(change);
        }
    }

    private @Nullable Error refusal() {
        return switch (role) {
            case FOLLOWING -> notCoordinator("this node is not the leader");
            case LOADING ->
                ErrorReasons.error(
                        ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                        name + " is loading: offset " + committedOffset + " of " + loadEndOffset);
            case BROKEN -> ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, broken);
            case ACTIVE ->
                waiting < WAITING_MAX
                        ? null
                        : ErrorReasons.error(
                                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                                name + ": " + waiting + " operations are waiting for the log, and the limit is "
                                        + WAITING_MAX);
        };
    }

    // ---- writes

    private void take(Step<?> step, List<Timers.Change> changes, Consumer<@Nullable Error> done) {
        if (step.entries().isEmpty()) {
            OpenWrite last = writes.peekLast();
            if (last == null) {
                done.accept(null);
            } else { // The operation may have seen records that are not committed yet.
                wait(last, done);
            }
            return;
        }
        int size = 0;
        for (Entry entry : step.entries()) {
            int upperBound = OpenWrite.sizeUpperBound(entry);
            size += upperBound;
            if ((step.atomic() ? size : upperBound) > maxBatchBytes - BatchHeader.SIZE_BYTES) {
                done.accept(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                        name + ": the change has " + Sizes.of(size, maxBatchBytes) + ", and the limit is "
                                + Sizes.of(maxBatchBytes, size)));
                return;
            }
        }
        try {
            OpenWrite last = put(step, size);
            if (step.replayed()) { // Otherwise the step's ending undoes all of its effects.
                last.timers.addAll(changes);
            }
            wait(last, done);
        } catch (RuntimeException e) { // The step may be partly applied.
            port.failed("a change of " + name, e);
            lost(epoch, "a change could not be applied");
            done.accept(notCoordinator("a change could not be applied; see the node's log for the cause"));
            return;
        }
        send();
    }

    /** Adds a step's records to the open write, or to several writes, and returns the last one. */
    private OpenWrite put(Step<?> step, int size) {
        OpenWrite write = openWrite();
        if (step.atomic() && !write.hasRoom(step.entries().get(0), size)) {
            write = newWrite();
        }
        for (Entry entry : step.entries()) {
            if (!step.atomic() && !write.hasRoom(entry, OpenWrite.sizeUpperBound(entry))) {
                write = newWrite();
            }
            write.add(timers.wallMillis(), entry);
            if (step.replayed()) {
                Objects.requireNonNull(machine).replay(nextOffset, entry);
            }
            nextOffset++;
        }
        return write;
    }

    private void wait(OpenWrite write, Consumer<@Nullable Error> done) {
        write.waiting.add(done);
        waiting++;
    }

    private OpenWrite openWrite() {
        OpenWrite last = writes.peekLast();
        return last == null || (inFlight && writes.size() == 1) ? newWrite() : last;
    }

    private OpenWrite newWrite() {
        Objects.requireNonNull(machine).snapshot(nextOffset);
        OpenWrite write = new OpenWrite(nextOffset, maxBatchBytes);
        writes.addLast(write);
        return write;
    }

    private void send() {
        OpenWrite next = writes.peekFirst();
        if (!inFlight && !isGathering && next != null) {
            inFlight = true;
            port.append(epoch, next.build());
        }
    }

    private void end(OpenWrite write, @Nullable Error error) {
        waiting -= write.waiting.size();
        for (Consumer<@Nullable Error> one : write.waiting) {
            try {
                one.accept(error);
            } catch (RuntimeException e) {
                port.failed("answering an operation on " + name, e);
            }
        }
    }

    private void endAll(Error error) {
        // A reply may submit another operation, which must find the queue empty.
        List<OpenWrite> all = List.copyOf(writes);
        writes.clear();
        all.forEach(write -> end(write, error));
    }

    // ---- the end of a leadership

    private void unload(Error error) {
        M unloaded = machine;
        machine = null;
        inFlight = false;
        role = Role.FOLLOWING;
        endAll(error);
        if (unloaded != null) {
            unloaded.end();
        }
        timers.clear();
        broken = "";
    }

    private void fail(String doing, Throwable cause) {
        unload(notCoordinator("the partition cannot be read"));
        role = Role.BROKEN;
        broken = doing + " failed: " + cause.getMessage()
                + "; the partition is available again when another node leads it";
        port.failed(doing, cause);
    }

    private Error notCoordinator(String why) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, name + ": " + why);
    }
}
