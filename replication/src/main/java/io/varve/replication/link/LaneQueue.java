// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.InvariantException;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.protocol.ReplicaMessage.Append;
import io.varve.replication.protocol.ReplicaMessage.Producers;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one bulk stream. It keeps the order within a partition and schedules partitions by deficit round robin, so a busy
 * partition delays a quiet one by at most one quantum and one message. Messages without a payload bypass the round robin.
 *
 * <p>The bytes in flight are bounded per partition and in total (I26). A partition without credit leaves the round. A stream without credit
 * waits for the partition whose turn it is, so that a large message cannot starve. <i>Confined</i> to its {@link PeerLink}.
 */
final class LaneQueue {
    /** The size that every message counts for, in frames and rounds, in addition to its payload. */
    static final int OVERHEAD_BYTES = 64;

    private final LinkSettings.Limits limits;
    private final Map<LogId, Lane> lanes = new LinkedHashMap<>();
    private final ArrayDeque<Lane> immediate = new ArrayDeque<>();
    private final ArrayDeque<Lane> round = new ArrayDeque<>();
    private long queuedBytes;
    private int queuedMessages;
    private long inFlightBytes;
    private int inFlightCount;
    private long partitionWindowBytes;

    LaneQueue(LinkSettings.Limits limits) {
        this.limits = limits;
        this.partitionWindowBytes = limits.partitionInFlightBytes();
    }

    /** Sets a partition's limit to this multiple of the smallest. A waiting partition notices it with its next response. */
    void scaleWindow(int factor) {
        partitionWindowBytes = factor * limits.partitionInFlightBytes();
    }

    /** Returns the queued bytes, including the overhead of each message. */
    long queuedBytes() {
        return queuedBytes;
    }

    int queuedMessages() {
        return queuedMessages;
    }

    /** Returns the payload bytes that are in flight. */
    long inFlightBytes() {
        return inFlightBytes;
    }

    static long costBytes(ReplicaMessage message) {
        return OVERHEAD_BYTES
                + (message instanceof ReplicaMessage.ArrivalTimes ? Arrivals.BYTES_MAX : 0)
                + (message instanceof Producers producers ? producers.bytes().remaining() : payloadBytes(message));
    }

    private static long payloadBytes(ReplicaMessage message) {
        return message instanceof Append append ? append.sizeBytes() : 0;
    }

    /** Queues a message, and takes ownership of its chunks. */
    void add(ReplicaMessage.ToFollower message) {
        Lane lane = lanes.computeIfAbsent(message.partition(), any -> new Lane());
        lane.add(message);
        queuedMessages++;
        queuedBytes += costBytes(message);
        schedule(lane);
    }

    /** Drops the partition's queued messages of older sessions, which are invalid (P7). */
    void dropSessionsBelow(LogId partition, long session) {
        Lane lane = lanes.get(partition);
        if (lane == null) {
            return;
        }
        for (Iterator<ReplicaMessage.ToFollower> each = lane.queued(); each.hasNext(); ) {
            ReplicaMessage.ToFollower message = each.next();
            if (message.session() < session) {
                each.remove();
                forget(message);
                release(message);
            }
        }
        unschedule(lane);
        schedule(lane);
        removeIfEmpty(partition, lane);
    }

    /** Returns the messages of the next frame, which the caller then owns. The list is empty if nothing may be sent now. */
    List<ReplicaMessage.ToFollower> take() {
        List<ReplicaMessage.ToFollower> frame = new ArrayList<>();
        long roomBytes = limits.frameBytes();
        while (roomBytes > 0) {
            Lane lane =
                    immediate.isEmpty() ? inTurn(frame.isEmpty() ? Long.MAX_VALUE : roomBytes) : immediate.getFirst();
            if (lane == null) {
                break;
            }
            ReplicaMessage.ToFollower message = take(lane);
            roomBytes -= costBytes(message);
            frame.add(message);
        }
        return frame;
    }

    private @Nullable Lane inTurn(long roomBytes) {
        while (!round.isEmpty()) {
            Lane lane = round.getFirst();
            ReplicaMessage.ToFollower head = lane.head();
            if (head == null) {
                throw new InvariantException("a partition with nothing to send is scheduled on a stream (I26)");
            }
            long payload = payloadBytes(head);
            if (!hasCredit(lane.inFlightBytes(), payload, partitionWindowBytes)) {
                unschedule(lane);
                lane.state = Lane.State.NO_CREDIT;
                continue;
            }
            if (!lane.inTurn) {
                lane.inTurn = true;
                lane.deficitBytes += limits.quantumBytes();
            }
            if (costBytes(head) > lane.deficitBytes) {
                lane.inTurn = false;
                round.addLast(round.removeFirst());
                continue;
            }
            boolean fits =
                    costBytes(head) <= roomBytes && hasCredit(inFlightBytes, payload, limits.streamInFlightBytes());
            return fits ? lane : null; // A lane that does not fit keeps its turn.
        }
        return null;
    }

    /** A message that exceeds the whole limit is sent when nothing else is in flight. */
    private static boolean hasCredit(long inFlightBytes, long bytes, long capBytes) {
        return inFlightBytes == 0 || inFlightBytes + bytes <= capBytes;
    }

    private ReplicaMessage.ToFollower take(Lane lane) {
        ReplicaMessage.ToFollower message = lane.remove();
        forget(message);
        long payload = payloadBytes(message);
        if (payload > 0 && message instanceof Append append) {
            lane.sent(append, payload);
            lane.deficitBytes -= costBytes(message);
            inFlightBytes += payload;
            inFlightCount++;
            check(lane);
        }
        ReplicaMessage.ToFollower next = lane.head();
        if (lane.state != Lane.State.ROUND || next == null || payloadBytes(next) == 0) {
            unschedule(lane);
            schedule(lane);
        }
        removeIfEmpty(message.partition(), lane);
        return message;
    }

    /**
     * Returns the credit that a response frees. An Ack frees the appends that it covers, a Nack those of its whole session, and any
     * response those of older sessions.
     *
     * @param isOwnStream whether the response arrived on this stream
     */
    void answered(ReplicaMessage.ToLeader answer, boolean isOwnStream) {
        Lane lane = lanes.get(answer.partition());
        if (lane == null) {
            return;
        }
        int count = lane.inFlightCount();
        long freed = lane.freeSessionsBelow(answer.session());
        if (isOwnStream && answer instanceof ReplicaMessage.Ack ack) {
            freed += lane.freeUpTo(ack.session(), ack.writtenEndOffset());
        } else if (isOwnStream && answer instanceof ReplicaMessage.Nack nack) {
            freed += lane.freeUpTo(nack.session(), Long.MAX_VALUE);
        }
        inFlightBytes -= freed;
        inFlightCount -= count - lane.inFlightCount();
        check(lane);
        if (lane.state == Lane.State.NO_CREDIT && freed > 0) {
            schedule(lane);
        }
        removeIfEmpty(answer.partition(), lane);
    }

    /** Drops and releases all messages. */
    void clear() {
        for (Lane lane : lanes.values()) {
            lane.queued().forEachRemaining(LaneQueue::release);
        }
        lanes.clear();
        immediate.clear();
        round.clear();
        queuedBytes = 0;
        queuedMessages = 0;
        inFlightBytes = 0;
        inFlightCount = 0;
    }

    static void release(ReplicaMessage message) {
        if (message instanceof Append append) {
            append.release();
        }
    }

    private void forget(ReplicaMessage message) {
        queuedMessages--;
        queuedBytes -= costBytes(message);
    }

    private void unschedule(Lane lane) {
        if (lane.state == Lane.State.ROUND) {
            removeFrom(round, lane);
        } else if (lane.state == Lane.State.IMMEDIATE) {
            removeFrom(immediate, lane);
        }
        lane.state = Lane.State.IDLE;
        lane.inTurn = false;
        lane.deficitBytes = 0; // A lane outside the round accumulates no deficit.
    }

    private static void removeFrom(ArrayDeque<Lane> queue, Lane lane) {
        if (queue.peekFirst() == lane) {
            queue.removeFirst();
        } else {
            queue.remove(lane);
        }
    }

    /** Schedules a lane according to its first message, unless it is already scheduled. */
    private void schedule(Lane lane) {
        ReplicaMessage.ToFollower head = lane.head();
        if (head == null || lane.state == Lane.State.IMMEDIATE || lane.state == Lane.State.ROUND) {
            return;
        }
        if (payloadBytes(head) == 0) {
            lane.state = Lane.State.IMMEDIATE;
            immediate.addLast(lane);
        } else if (hasCredit(lane.inFlightBytes(), payloadBytes(head), partitionWindowBytes)) {
            lane.state = Lane.State.ROUND;
            round.addLast(lane);
        } else {
            lane.state = Lane.State.NO_CREDIT;
        }
    }

    private void removeIfEmpty(LogId partition, Lane lane) {
        if (lane.isEmpty()) {
            lanes.remove(partition);
        }
    }

    /** Checks I26. */
    private void check(Lane lane) {
        long partitionMaxBytes = limits.windowFactorMax() * limits.partitionInFlightBytes();
        boolean partitionHolds = lane.inFlightBytes() <= partitionMaxBytes || lane.inFlightCount() == 1;
        boolean streamHolds = inFlightBytes <= limits.streamInFlightBytes() || inFlightCount == 1;
        if (!partitionHolds || !streamHolds || inFlightBytes < 0 || inFlightCount < 0 || queuedBytes < 0) {
            throw new InvariantException(lane.inFlightBytes() + " bytes of a partition and " + inFlightBytes
                    + " bytes of the stream are in flight, but the limits are " + partitionMaxBytes + " and "
                    + limits.streamInFlightBytes() + "; " + queuedBytes + " bytes are queued (I26)");
        }
    }
}
