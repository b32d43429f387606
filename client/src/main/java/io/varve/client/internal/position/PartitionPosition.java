// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import com.google.protobuf.ByteString;
import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OutOfRange;
import io.varve.client.Outcome;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.RetryPause;
import io.varve.client.internal.messages.RedriveTopic;
import io.varve.proto.DeletedRecords;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The position of a reader in one partition, for one assignment.
 *
 * <pre>
 * Resuming --no committed offset--> Starting --assigned by the group--> Storing
 *    |                                 |                                   |
 *    +------------------------------> Reading <----------------------------+
 *                                      |   ^
 *                                      v   |
 *                                     Outside --> Failed
 * </pre>
 *
 * A seek leads from any state to Starting or Reading, and nothing else but a rewind leaves Failed. <i>Confined to the reader's thread</i>,
 * except that any thread may make a {@link Commit} once the partition has been removed.
 */
public final class PartitionPosition {
    private sealed interface State {}

    /** The states that have a position. */
    private sealed interface Placed extends State {
        Position position();
    }

    /** Waits for the group's committed offset. */
    private record Resuming() implements State {}

    /** @param isOfGroup whether the result becomes the group's start, unlike that of a seek */
    private record Starting(Start start, boolean isOfGroup) implements State {}

    /** Waits until the group has this start. Otherwise the next member would look up a later end, and skip the records in between (P75). */
    private record Storing(Position position, boolean isProvisional) implements Placed {}

    /** @param isProvisional whether the position is only where the log started a moment ago, so that retention may pass it without a failure */
    private record Reading(Position position, boolean isProvisional) implements Placed {}

    /** The leader does not have this offset. The reader looks up the beginning of the log, and then its end. */
    private record Outside(Position position, boolean isProvisional, ErrorDetails error, Start bound)
            implements Placed {}

    /** Every poll throws the error until the application seeks. */
    private record Failed(Position position, ErrorDetails error) implements Placed {}

    private final TopicPartition partition;
    private final ReaderCore.Settings settings;
    private final ReaderPort port;

    /** Null for a manual assignment, which follows the topic's name. */
    private final @Nullable ByteString assignedTopicId;

    private State state;
    private @Nullable Question asked;
    private final RetryPause pause = new RetryPause();

    /** An error that only the next poll throws. */
    private @Nullable ErrorDetails passingFailure;

    // Guarded by this.
    private final ArrayDeque<RecordsInProgress> inProgress = new ArrayDeque<>();
    private @Nullable Position sent; // in the last commit, whose outcome may be unknown
    private @Nullable Position stored; // what the group is known to have had last

    PartitionPosition(
            TopicPartition partition,
            @Nullable ByteString assignedTopicId,
            ReaderCore.Settings settings,
            ReaderPort port) {
        this.partition = partition;
        this.assignedTopicId = assignedTopicId;
        this.settings = settings;
        this.port = port;
        this.state = settings.group().isEmpty() ? new Starting(settings.start(), false) : new Resuming();
    }

    public TopicPartition partition() {
        return partition;
    }

    /** Returns the position after the last returned record, or null while it is being looked up or stored. */
    public @Nullable Position position() {
        return state instanceof Placed placed && !(state instanceof Storing) ? placed.position() : null;
    }

    /** Returns the id of the topic to which this partition's offsets belong, which is empty if it is not known yet. */
    public ByteString topicId() {
        return state instanceof Placed placed
                ? placed.position().topicId()
                : Objects.requireNonNullElse(assignedTopicId, ByteString.EMPTY);
    }

    /** Returns whether records may be fetched and returned. */
    public boolean isReading() {
        return state instanceof Reading;
    }

    boolean hasUnstoredStart() {
        return state instanceof Storing && !hasStored();
    }

    /** Every change of state except progress passes here, and makes an open question and the fetched records obsolete. */
    private void become(State next) {
        state = next;
        asked = null;
        pause.reset();
        port.jumped(partition);
    }

    void removed() {
        asked = null;
    }

    // ---- finding the position

    /** Adds the question that this partition needs to its list, and returns when it may ask again, or {@code Long.MAX_VALUE}. */
    long ask(List<Question> fetches, List<Question> lookups, List<Question> stores, long now) {
        if (state instanceof Storing storing && hasStored()) {
            become(new Reading(storing.position(), storing.isProvisional()));
        }
        if (state instanceof Reading || asked != null || failure() != null) {
            return Long.MAX_VALUE;
        }
        if (!pause.isOver(now)) {
            return pause.endNanos();
        }
        Start wanted = state instanceof Starting starting
                ? starting.start()
                : state instanceof Outside outside ? outside.bound() : Start.NONE;
        asked = new Question(this, wanted);
        (state instanceof Resuming ? fetches : state instanceof Storing ? stores : lookups).add(asked);
        return Long.MAX_VALUE;
    }

    void answered(Question question, @Nullable Position answer, long now) {
        if (question != asked) {
            return;
        }
        if (answer == null) {
            boolean isRedrive = partition
                    .topic()
                    .equals(RedriveTopic.of(settings.group())); // Its records precede its first reader.
            become(new Starting(isRedrive ? Start.EARLIEST : settings.start(), assignedTopicId != null));
            return;
        }
        // P77: the node that answered, or this reader, has yet to learn that the topic was recreated.
        boolean isOfOtherTopic = !answer.topicId().isEmpty()
                && !topicId().isEmpty()
                && !answer.topicId().equals(topicId());
        Position found =
                answer.topicId().isEmpty() ? new Position(topicId(), answer.offset(), answer.leaderEpoch()) : answer;
        if (state instanceof Outside outside) {
            if (isOfOtherTopic) {
                become(new Reading(outside.position(), outside.isProvisional()));
            } else {
                foundBound(outside, found);
            }
        } else if (isOfOtherTopic) {
            unanswered(question, null, now);
        } else if (state instanceof Starting starting) {
            boolean isProvisional = starting.start() instanceof Start.Earliest;
            become(
                    starting.isOfGroup() && !hasSent()
                            ? new Storing(found, isProvisional)
                            : new Reading(found, isProvisional));
        } else {
            sent(found);
            stored(found);
            become(new Reading(found, false));
        }
    }

    void unanswered(Question question, @Nullable ErrorDetails thrown, long now) {
        if (question == asked) {
            asked = null;
            pause.failed(now);
            passingFailure = thrown;
        }
    }

    public void seek(Start start) {
        finishAll();
        passingFailure = null;
        ByteString topicId = Objects.requireNonNullElse(assignedTopicId, ByteString.EMPTY);
        become(
                start instanceof Start.Offset offset
                        ? new Reading(new Position(topicId, offset.offset(), 0), false)
                        : new Starting(start, false));
    }

    // ---- reading; each method requires isReading

    /** Returns whether the position is one in the topic with this id, which the partition's name has at the moment. */
    public boolean belongsTo(ByteString currentTopicId) {
        Reading reading = (Reading) state;
        Position position = reading.position();
        if (position.topicId().isEmpty()) {
            state = new Reading(
                    new Position(currentTopicId, position.offset(), position.leaderEpoch()), reading.isProvisional());
        }
        return topicId().equals(currentTopicId);
    }

    /** Notes that a node has accepted the position, and has no further record for the reader before this offset. */
    public void passed(long offset, int leaderEpoch) {
        Reading reading = (Reading) state;
        if (offset > reading.position().offset()) {
            state = new Reading(reading.position().at(offset, leaderEpoch), false);
        } else if (reading.isProvisional()) {
            state = new Reading(reading.position(), false);
        }
    }

    /** Moves past records that a poll returns. No commit passes them until they are finished (P76). */
    public void returned(List<? extends ConsumerRecord<?, ?>> records) {
        if (!settings.group().isEmpty()) {
            synchronized (this) {
                inProgress.removeIf(earlier -> earlier.beforeOldest() == null);
                inProgress.add(new RecordsInProgress(((Reading) state).position(), records));
            }
        }
        ConsumerRecord<?, ?> last = records.get(records.size() - 1);
        passed(last.offset() + 1, last.leaderEpoch());
    }

    /** Returns the records that were {@link #returned} last, in a reader with a group. Call it before the next poll. */
    public synchronized RecordsInProgress lastReturned() {
        return inProgress.getLast();
    }

    // ---- losses; each method requires isReading, and that all fetched records have been returned

    /** Handles a topic whose name has another id, and returns whether that has changed the state. */
    public boolean topicReplaced() {
        if (assignedTopicId != null) {
            return false; // P77: the group assigns the new topic's partitions, perhaps to another member.
        }
        Position position = ((Reading) state).position();
        String what = "partition " + partition + ": the topic was deleted and recreated, and position "
                + position.offset() + " belongs to the old topic";
        if (settings.outOfRange() == OutOfRange.FAIL) {
            fail(error(ErrorCode.NOT_FOUND, "UNKNOWN_TOPIC_ID", what, "seek to a position in the new topic"));
        } else {
            port.reportLoss(partition, what + ": continuing at the beginning of the new topic");
            seek(Start.EARLIEST);
        }
        return true;
    }

    /** Handles records that were read, but that an unclean election has removed from this offset on (P32). */
    public void truncated(long endOffset, int leaderEpoch, ErrorDetails error) {
        Position position = ((Reading) state).position();
        if (settings.outOfRange() == OutOfRange.FAIL) {
            fail(error);
        } else {
            continueAt(
                    position.at(endOffset, leaderEpoch),
                    false,
                    "the log was truncated, continuing at offset " + endOffset + " instead of " + position.offset()
                            + ": " + error.message());
        }
    }

    /** Handles a position that the leader does not have. */
    public void outOfRange(ErrorDetails error) {
        Reading reading = (Reading) state;
        become(new Outside(reading.position(), reading.isProvisional(), error, Start.EARLIEST));
    }

    private void foundBound(Outside outside, Position bound) {
        Position position = outside.position();
        boolean isBeginning = outside.bound() instanceof Start.Earliest;
        boolean isBehind = isBeginning && bound.offset() > position.offset();
        if (isBeginning && !isBehind) {
            become(new Outside(position, false, outside.error(), Start.LATEST));
        } else if (isBehind && !outside.isProvisional() && settings.outOfRange() != OutOfRange.NEAREST_AND_REPORT) {
            fail(deleted(position, bound));
        } else if (!isBehind && settings.outOfRange() == OutOfRange.FAIL) {
            fail(outside.error());
        } else {
            Position nearest = isBehind || bound.offset() < position.offset() ? bound : position;
            continueAt(
                    nearest,
                    outside.isProvisional(),
                    "offset " + position.offset() + " is out of range, resetting the position to " + nearest.offset()
                            + ": " + outside.error().message());
        }
    }

    private void continueAt(Position position, boolean isProvisional, String loss) {
        port.reportLoss(partition, "partition " + partition + ": " + loss);
        synchronized (this) { // Other records are about to get the offsets of the truncated ones.
            inProgress.forEach(records -> records.finishBetween(position.offset(), Long.MAX_VALUE));
        }
        become(new Reading(position, isProvisional));
    }

    /** The command is part of the message, because a stack trace has no hint. */
    private ErrorDetails deleted(Position position, Position logStart) {
        String group = settings.group();
        String message = DeletedRecords.message(
                group.isEmpty() ? "the consumer" : "group " + group,
                partition.topic(),
                partition.partition(),
                position.offset(),
                logStart.offset());
        return error(
                ErrorCode.OUT_OF_RANGE,
                "OFFSET_OUT_OF_RANGE",
                group.isEmpty() ? message : message + "; " + DeletedRecords.remedy(group, partition.topic()),
                group.isEmpty()
                        ? "read from the beginning of the partition"
                        : "to always skip deleted records, set onOutOfRange(NEAREST_AND_REPORT)");
    }

    // ---- failures

    /** Stops at the position, which must exist, until the application seeks. */
    public void fail(ErrorDetails error) {
        become(new Failed(((Placed) state).position(), error));
    }

    /** Has the next poll throw an error, after which the reader tries again. */
    public void failOnce(ErrorDetails error) {
        passingFailure = error;
    }

    /** Returns what the next poll must throw, or null. */
    public @Nullable ErrorDetails failure() {
        if (state instanceof Starting starting && starting.start() instanceof Start.None) {
            return error(
                    ErrorCode.FAILED_PRECONDITION,
                    "NO_OFFSET_FOR_PARTITION",
                    settings.group().isEmpty()
                            ? "partition " + partition + " has no position to read from"
                            : "group " + settings.group() + " has no committed offset for partition " + partition,
                    "seek first, or build the consumer with startFrom");
        }
        return state instanceof Failed failed ? failed.error() : passingFailure;
    }

    /** Works like {@link #failure}, for a poll that throws the result. */
    public @Nullable ErrorDetails takeFailure() {
        ErrorDetails failure = failure();
        passingFailure = null;
        return failure;
    }

    private static ErrorDetails error(ErrorCode code, String reason, String message, String hint) {
        return new ErrorDetails(code, reason, message, hint, false, Outcome.NOT_APPLIED, Map.of(), null);
    }

    // ---- commits

    /** P76: returns the position before the oldest unfinished record, or null if the partition has no position. */
    public synchronized @Nullable Position committable() {
        for (RecordsInProgress records : inProgress) {
            Position before = records.beforeOldest();
            if (before != null) {
                return before;
            }
        }
        return state instanceof Placed placed ? placed.position() : null;
    }

    synchronized void finishAll() {
        inProgress.clear();
    }

    /** Finishes the records before an offset, and returns its position. */
    synchronized Position finishBefore(long offset, int leaderEpoch) {
        inProgress.forEach(records -> records.finishBetween(0, offset));
        Position known = committable();
        return leaderEpoch == 0 && known != null && known.offset() == offset
                ? known
                : new Position(topicId(), offset, leaderEpoch);
    }

    void rewind() {
        Position target;
        synchronized (this) {
            target = stored;
            sent = stored;
            inProgress.clear();
        }
        if (target != null && !target.equals(committable())) {
            become(new Reading(target, false));
        }
    }

    synchronized boolean isStored(Position position) {
        return position.equals(sent) && position.equals(stored);
    }

    synchronized void sent(Position position) {
        sent = position;
    }

    synchronized void stored(Position position) {
        stored = position;
    }

    private synchronized boolean hasSent() {
        return sent != null;
    }

    private synchronized boolean hasStored() {
        return stored != null;
    }
}
