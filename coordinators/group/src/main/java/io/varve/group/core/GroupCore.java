// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The groups of one partition of the internal topic. Operations ask the state machine for records; these go to the log in batches, one at a time on its way,
 * and whoever asked is answered when they are committed. Nothing is ever appended behind a batch that was refused, and this is the only writer of its
 * partition, so every record's offset is known before. *Not thread-safe.*
 */
public final class GroupCore<M extends StateMachine> {
    /** What a replica of the internal topic is to its groups. */
    public enum Role {
        /** Another node looks after them, or nobody. */
        FOLLOWING,
        /** Reading what is known of them. */
        LOADING,
        ACTIVE,
        /** The log has what this node cannot read. */
        BROKEN
    }

    /** Operations that wait for the log. Beyond it a queue only adds latency. */
    static final int WAITING_MAX = 20_000;

    private static final long RETRY_MILLIS = 500;
    private static final int LOADED_BYTES_MAX = 64 << 20;

    private final String name;
    private final Function<Alarms, M> machines;
    private final GroupPort port;
    private final int maxBatchBytes;
    private final Alarms alarms = new Alarms();
    private final Deque<OpenBatch> batches = new ArrayDeque<>(); // the first one may be on its way, the last one open
    private Role role = Role.FOLLOWING;
    private TopicsView topics = TopicsView.EMPTY;
    private @Nullable M machine; // while loading or active
    private int epoch;
    private boolean onItsWay;
    private long committedOffset; // end of what is committed, and of what was loaded
    private long nextOffset; // that the next record gets
    private long loadEndOffset;
    private int waiting;
    private String broken = "";

    /**
     * @param name of the partition, for people
     * @param machines gives an empty state, which sets its alarms with what it is given
     * @param maxBatchBytes that the log takes
     */
    public GroupCore(String name, Function<Alarms, M> machines, GroupPort port, int maxBatchBytes) {
        this.name = name;
        this.machines = machines;
        this.port = port;
        this.maxBatchBytes = maxBatchBytes;
    }

    public Role role() {
        return role;
    }

    /** Of the partition, while this node leads it; else the last one. */
    public int epoch() {
        return epoch;
    }

    /** Before every event. */
    public void now(long steadyMillis, long wallMillis) {
        alarms.now(steadyMillis, wallMillis);
    }

    /** When {@link #ring} has something to do; {@link Long#MAX_VALUE} for never. */
    public long nextAlarmMillis() {
        return alarms.nextMillis();
    }

    // ---- the log

    /** This node leads the partition, and everything below this offset is to be read: it is committed, or will be (P17). */
    public void lead(int newEpoch, long endOffset) {
        unload(notCoordinator("node is about to read its groups anew"));
        epoch = newEpoch;
        role = Role.LOADING;
        machine = machines.apply(alarms);
        committedOffset = 0;
        loadEndOffset = endOffset;
        port.load(epoch, endOffset);
    }

    /** Another node leads, or nobody. */
    public void follow(int newEpoch) {
        if (newEpoch >= epoch) {
            unload(notCoordinator("this node does not lead it any more"));
            role = Role.FOLLOWING;
        }
    }

    /**
     * Batches from the log, one after another, of the load of this epoch. Borrowed.
     *
     * @return false if nothing more is wanted
     */
    public boolean loaded(int ofEpoch, ByteBuffer run) {
        if (role != Role.LOADING || ofEpoch != epoch) {
            return false;
        }
        M loading = Objects.requireNonNull(machine);
        try {
            BatchReader records = BatchReader.of(run, LOADED_BYTES_MAX);
            while (records.hasNext()) {
                LogRecord r = records.next();
                if (r.offset() >= committedOffset && r.offset() < loadEndOffset) {
                    loading.load(r.offset(), r.key(), r.value());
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

    /** There is nothing more to load: the log is empty, or what remained of it up to its end was compacted away. */
    public void loadEnded(int ofEpoch) {
        if (role != Role.LOADING || ofEpoch != epoch) {
            return;
        }
        M loading = Objects.requireNonNull(machine);
        committedOffset = loadEndOffset;
        nextOffset = loadEndOffset;
        loading.snapshot(committedOffset);
        role = Role.ACTIVE;
        loading.begin(topics);
        forgetPositions();
    }

    /** The batch that was on its way is committed. */
    public void appended(int ofEpoch, long baseOffset) {
        OpenBatch done = batches.peekFirst();
        if (!isOnItsWay(ofEpoch) || done == null) {
            return;
        }
        if (baseOffset != done.baseOffset) {
            lost(ofEpoch, "its records are at offset " + baseOffset + ", expected was " + done.baseOffset);
            return;
        }
        batches.removeFirst();
        onItsWay = false;
        committedOffset = done.endOffset();
        M active = Objects.requireNonNull(machine);
        if (batches.isEmpty()) {
            active.snapshot(committedOffset);
        }
        active.forgetBefore(committedOffset);
        end(done, null);
        if (!done.groups.isEmpty()) {
            port.changed(done.groups);
        }
        send();
    }

    /** The batch that was on its way is not in the log, and never will be. */
    public void refused(int ofEpoch, String why) {
        if (!isOnItsWay(ofEpoch)) {
            return;
        }
        onItsWay = false;
        Objects.requireNonNull(machine).revertTo(committedOffset);
        undoAlarms();
        nextOffset = committedOffset;
        endAll(ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                name + ", which keeps this group, takes no records: " + why));
    }

    /** Alarms are no part of the state that was taken back: who was about to leave is a member again, and may be silent for ever. */
    private void undoAlarms() {
        for (Iterator<OpenBatch> all = batches.descendingIterator(); all.hasNext(); ) {
            List<Alarms.Change> changes = all.next().alarms;
            for (int i = changes.size() - 1; i >= 0; i--) {
                alarms.undo(changes.get(i));
            }
        }
    }

    /** Nobody knows what became of the batch on its way, or the log could not be read: begins anew from the log. */
    public void lost(int ofEpoch, String why) {
        if (ofEpoch != epoch || (role != Role.ACTIVE && role != Role.LOADING)) {
            return;
        }
        unload(notCoordinator(why));
        role = Role.LOADING;
        // Not at once: what refuses to be read would be asked for again and again.
        alarms.set("load", RETRY_MILLIS, -1, () -> {
            port.loadAgain(ofEpoch);
            return Step.of(List.of(), Done.DONE);
        });
    }

    private boolean isOnItsWay(int ofEpoch) {
        return role == Role.ACTIVE && ofEpoch == epoch && onItsWay;
    }

    // ---- operations

    /** Asks for a change, and answers when it is committed. */
    public <A> void write(Function<? super M, Step<A>> operation, Reply<? super A> reply) {
        Error refusal = refusal();
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        M active = Objects.requireNonNull(machine);
        Step<A> step;
        List<Alarms.Change> changes;
        alarms.remember();
        try {
            step = operation.apply(active);
        } catch (GroupException e) {
            reply.failed(e.error());
            return;
        } catch (RuntimeException e) {
            port.failed("an operation on " + name, e);
            reply.failed(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                    name + ": the operation failed; the node's log says why"));
            return;
        } finally {
            changes = alarms.changes();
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

    /** Reads what is committed: the operation gets the offset of the snapshot to look at. */
    public <A> void read(BiFunction<? super M, Long, A> operation, Reply<? super A> reply) {
        Error refusal = refusal();
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        try {
            reply.answered(operation.apply(Objects.requireNonNull(machine), committedOffset));
        } catch (GroupException e) {
            reply.failed(e.error());
        }
    }

    /** Does what is due. */
    public void ring() {
        for (Alarms.Alarm alarm = alarms.due(); alarm != null; alarm = alarms.due()) {
            ring(alarm);
        }
    }

    private void ring(Alarms.Alarm alarm) {
        Supplier<Step<Done>> operation = alarm.operation();
        if (role != Role.ACTIVE) {
            var unused = operation.get();
            return;
        }
        write(machineIgnored -> operation.get(), new Reply<Done>() {
            @Override
            public void answered(Done done) {}

            @Override
            public void failed(Error error) {
                if (role == Role.ACTIVE && alarm.retryMillis() >= 0 && !alarms.isSet(alarm.key())) {
                    alarms.set(alarm.key(), alarm.retryMillis(), alarm.retryMillis(), operation);
                }
            }
        });
    }

    /** The topics of the cluster are others now. */
    public void topicsChanged(TopicsChange change) {
        topics = change.now();
        if (role == Role.ACTIVE) {
            Objects.requireNonNull(machine).topicsChanged(change);
            if (!change.deleted().isEmpty()) {
                forgetPositions();
            }
        }
    }

    /** As an alarm, so that it is tried again until the records are stored. */
    private void forgetPositions() {
        alarms.set(
                "forget-positions",
                0,
                RETRY_MILLIS,
                () -> Objects.requireNonNull(machine).forgetPositions(topics));
    }

    private @Nullable Error refusal() {
        return switch (role) {
            case FOLLOWING -> notCoordinator("this node does not lead it");
            case LOADING ->
                ErrorReasons.error(
                        ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                        name + ", which keeps this group, is being read: offset " + committedOffset + " of "
                                + loadEndOffset);
            case BROKEN -> ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, broken);
            case ACTIVE ->
                waiting < WAITING_MAX
                        ? null
                        : ErrorReasons.error(
                                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                                name + ": " + waiting + " operations wait for its log, the most is " + WAITING_MAX);
        };
    }

    // ---- batches

    private void take(Step<?> step, List<Alarms.Change> changes, Consumer<@Nullable Error> done) {
        if (step.entries().isEmpty()) {
            OpenBatch last = batches.peekLast();
            if (last == null) {
                done.accept(null);
            } else { // what it saw is not committed yet
                wait(last, done);
            }
            return;
        }
        int size = 0;
        for (Entry entry : step.entries()) {
            byte[] value = entry.value();
            int upperBound =
                    BatchBuilder.sizeUpperBound(entry.key().length, value == null ? 0 : value.length, List.of())
                            - BatchHeader.SIZE_BYTES;
            size += upperBound;
            if ((step.atomic() ? size : upperBound) > maxBatchBytes - BatchHeader.SIZE_BYTES) {
                done.accept(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                        name + ": a change of " + size + " bytes, the limit is " + maxBatchBytes));
                return;
            }
        }
        try {
            OpenBatch last = put(step, size);
            if (step.replayed()) { // else the operation takes back everything itself
                last.alarms.addAll(changes);
            }
            wait(last, done);
        } catch (RuntimeException e) { // the state is neither what it was nor what it should be
            port.failed("a change of " + name, e);
            lost(epoch, "a change could not be made");
            done.accept(notCoordinator("a change could not be made; the node's log says why"));
            return;
        }
        send();
    }

    /** Puts the records of a step into the open batch, or into more than one. */
    private OpenBatch put(Step<?> step, int size) {
        OpenBatch batch = openBatch(step.atomic() ? size : 0);
        for (Entry entry : step.entries()) {
            if (!batch.add(alarms.wallMillis(), entry)) {
                batch = newBatch();
                batch.add(alarms.wallMillis(), entry);
            }
            if (step.replayed()) {
                Objects.requireNonNull(machine).replay(nextOffset, entry);
            }
            nextOffset++;
        }
        return batch;
    }

    private void wait(OpenBatch batch, Consumer<@Nullable Error> done) {
        batch.waiting.add(done);
        waiting++;
    }

    private OpenBatch openBatch(int room) {
        OpenBatch last = batches.peekLast();
        boolean open = last != null && !(onItsWay && batches.size() == 1);
        return last != null && open && last.records.estimatedSizeBytes() + room <= maxBatchBytes ? last : newBatch();
    }

    private OpenBatch newBatch() {
        Objects.requireNonNull(machine).snapshot(nextOffset);
        OpenBatch batch = new OpenBatch(nextOffset, maxBatchBytes);
        batches.addLast(batch);
        return batch;
    }

    private void send() {
        OpenBatch next = batches.peekFirst();
        if (!onItsWay && next != null) {
            onItsWay = true;
            port.append(epoch, next.records.build());
        }
    }

    private void end(OpenBatch batch, @Nullable Error error) {
        waiting -= batch.waiting.size();
        for (Consumer<@Nullable Error> one : batch.waiting) {
            try {
                one.accept(error);
            } catch (RuntimeException e) {
                port.failed("answering an operation on " + name, e);
            }
        }
    }

    private void endAll(Error error) {
        // What is answered may ask again: it finds an empty queue.
        List<OpenBatch> all = List.copyOf(batches);
        batches.clear();
        all.forEach(batch -> end(batch, error));
    }

    // ---- the end of a leadership

    private void unload(Error error) {
        M gone = machine;
        machine = null;
        onItsWay = false;
        role = Role.FOLLOWING;
        endAll(error);
        if (gone != null) {
            gone.end();
        }
        alarms.clear();
        broken = "";
    }

    private void fail(String doing, Throwable cause) {
        unload(notCoordinator("it cannot be read"));
        role = Role.BROKEN;
        broken = doing + " failed: " + cause.getMessage() + "; its groups are served when another node leads it";
        port.failed(doing, cause);
    }

    private Error notCoordinator(String why) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, name + ", which keeps this group: " + why);
    }
}
