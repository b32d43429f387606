// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.Backoff;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.WorkAcks;
import io.varve.proto.v1.WorkRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Merges decisions into ranges, and sends each range to its partition's current leader until it is confirmed, is
 * refused for good, or times out. Repeating a range is harmless (Q5). After a leader change the new leader decides
 * whether a range still counts (Q8). The leaders' lock limits bound the number of ranges.
 */
final class Acknowledgements {
    /** While a message is unconfirmed, further decisions are collected for this long. */
    private static final long LINGER_NANOS = 1_000_000;

    private static final int MAX_COLLECTED = 2_048;

    /** These limits keep a stream below those at which a node stops reading, which would also hold up credit. */
    private static final int MAX_MESSAGES_IN_FLIGHT = 48;

    private static final int MAX_RANGES_PER_MESSAGE = 256;

    private static final Backoff BACKOFF = Backoff.upToMillis(500);
    private static final Comparator<Decision> BY_RECORD =
            Comparator.<Decision>comparingLong(d -> d.job().lease.number).thenComparingLong(d -> d.job().offset);

    private final WorkerSettings settings;
    private final WorkerPort port;
    private final LeaderStreams leaders;
    private final BiConsumer<List<Decision>, @Nullable ErrorDetails> completed;
    private List<Decision> collected = new ArrayList<>();
    private boolean isBlocking;
    private long mergeAtNanos = WorkerCore.NEVER;

    /** All ranges without an outcome, in the order of their deadlines. */
    private final Set<Range> open = new LinkedHashSet<>();

    private List<Range> unsent = new ArrayList<>();
    private long sendAtNanos = WorkerCore.NEVER;
    private long expireAtNanos = WorkerCore.NEVER;
    private final Map<Long, Message> inFlight = new LinkedHashMap<>();
    private long lastNumber;

    private static final class Range {
        final WorkerPartition route;
        final AckRange wire;
        final List<Decision> decisions;
        final long deadlineNanos;
        boolean isBlocking;

        /** The number of the message whose answer counts; 0 if there is none. */
        long message;

        int failures;
        long retryAtNanos;
        String problem = "";

        Range(WorkerPartition route, AckRange wire, List<Decision> decisions, long deadlineNanos) {
            this.route = route;
            this.wire = wire;
            this.decisions = decisions;
            this.deadlineNanos = deadlineNanos;
        }
    }

    private record Message(int stream, List<Range> ranges) {}

    Acknowledgements(
            WorkerSettings settings,
            WorkerPort port,
            LeaderStreams leaders,
            BiConsumer<List<Decision>, @Nullable ErrorDetails> completed) {
        this.settings = settings;
        this.port = port;
        this.leaders = leaders;
        this.completed = completed;
    }

    /** @param blocking whether the application may be waiting for the confirmation */
    void add(Decision decision, boolean blocking, long now) {
        collected.add(decision);
        isBlocking |= blocking;
        mergeAtNanos = Math.min(mergeAtNanos, collected.size() >= MAX_COLLECTED ? now : now + LINGER_NANOS);
    }

    void giveBack(Lease lease, long first, long last, long now) {
        open(lease, wire(lease, first, last, AckAction.ACK_ACTION_RETURN), List.of(), now);
    }

    private static AckRange.Builder wire(Lease lease, long first, long last, AckAction action) {
        return AckRange.newBuilder()
                .setTopicId(lease.grant.getTopicId())
                .setPartition(lease.grant.getPartition())
                .setReceipt(lease.grant.getReceipt())
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAction(action);
    }

    private Range open(Lease lease, AckRange.Builder wire, List<Decision> decisions, long now) {
        Range range = new Range(lease.route, wire.build(), decisions, now + settings.ackTimeoutNanos());
        open.add(range);
        expireAtNanos = Math.min(expireAtNanos, range.deadlineNanos);
        enqueue(range);
        return range;
    }

    private void enqueue(Range range) {
        range.message = 0;
        unsent.add(range);
        sendAtNanos = Math.min(sendAtNanos, range.retryAtNanos);
    }

    private void merge(long now) {
        List<Decision> all = collected;
        collected = new ArrayList<>();
        all.sort(BY_RECORD);
        for (int from = 0, to = 1; from < all.size(); to++) {
            if (to == all.size() || !all.get(to - 1).continuesWith(all.get(to))) {
                Decision first = all.get(from);
                Job job = first.job();
                AckRange.Builder wire = wire(job.lease, job.offset, job.offset + to - from - 1, first.action());
                if (first.delayMillis() != Decision.BACK_OFF) {
                    wire.setDelayMs(first.delayMillis());
                }
                open(job.lease, wire.setReason(first.reason()), all.subList(from, to), now).isBlocking = isBlocking;
                from = to;
            }
        }
        isBlocking = false;
        mergeAtNanos = WorkerCore.NEVER;
    }

    /** Sends and expires what is due, and returns when to call again. */
    long flush(long now) {
        if (!collected.isEmpty() && (now >= mergeAtNanos || inFlight.isEmpty())) {
            merge(now);
        }
        if (now >= expireAtNanos) {
            expire(now);
        }
        if (now >= sendAtNanos) {
            send(now);
        }
        return Math.min(mergeAtNanos, Math.min(sendAtNanos, expireAtNanos));
    }

    /** Schedules the unsent ranges again, because a leader or a stream may have become available. */
    void retry() {
        if (!unsent.isEmpty()) {
            sendAtNanos = 0;
        }
    }

    private void send(long now) {
        List<Range> candidates = unsent;
        unsent = new ArrayList<>();
        sendAtNanos = WorkerCore.NEVER;
        Map<Integer, List<Range>> byStream = new LinkedHashMap<>();
        for (Range range : candidates) {
            if (!open.contains(range)) {
                continue;
            }
            Link leader = range.route.leader;
            ErrorDetails failure = leaders.failure();
            if (range.route.isDeleted) {
                complete(range, deleted(range));
            } else if (leader == null || leader.stream == 0) {
                if (failure != null) {
                    complete(range, failure.withOutcome(Outcome.INDETERMINATE));
                } else {
                    unsent.add(range);
                    sendAtNanos = Math.min(sendAtNanos, leader == null ? WorkerCore.NEVER : leader.openAtNanos);
                }
            } else if (range.retryAtNanos > now) {
                enqueue(range);
            } else {
                byStream.computeIfAbsent(leader.stream, stream -> new ArrayList<>())
                        .add(range);
            }
        }
        byStream.forEach(this::send);
    }

    private void send(int stream, List<Range> ranges) {
        int room = MAX_MESSAGES_IN_FLIGHT;
        for (Message message : inFlight.values()) {
            room -= message.stream == stream ? 1 : 0;
        }
        int from = 0;
        for (; from < ranges.size() && room > 0; room--) {
            List<Range> some = ranges.subList(from, Math.min(ranges.size(), from + MAX_RANGES_PER_MESSAGE));
            from += some.size();
            WorkAcks.Builder acks = WorkAcks.newBuilder().setNumber(++lastNumber);
            for (Range range : some) {
                range.message = lastNumber;
                acks.addRanges(range.wire).setBlocking(acks.getBlocking() || range.isBlocking);
            }
            inFlight.put(lastNumber, new Message(stream, some));
            port.send(stream, WorkRequest.newBuilder().setAcks(acks).build());
        }
        unsent.addAll(ranges.subList(from, ranges.size()));
    }

    void confirmed(long number, Map<Integer, ErrorDetails> refused, long now) {
        Message message = inFlight.remove(number);
        if (message == null) {
            return;
        }
        for (int i = 0; i < message.ranges.size(); i++) {
            Range range = message.ranges.get(i);
            ErrorDetails error = refused.get(i);
            if (range.message != number) {
                continue;
            }
            if (error == null || !error.retriable()) {
                complete(range, error);
            } else {
                range.problem = error.message();
                range.retryAtNanos = now + BACKOFF.nanos(++range.failures, now);
                leaders.refresh(range.route, range.retryAtNanos);
                enqueue(range);
            }
        }
        retry();
    }

    /** Resends the partition's ranges in flight, because their node may never answer. */
    void reroute(WorkerPartition route) {
        for (Iterator<Map.Entry<Long, Message>> all = inFlight.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Long, Message> entry = all.next();
            long number = entry.getKey();
            boolean isAwaited = false;
            for (Range range : entry.getValue().ranges) {
                if (range.message == number && range.route == route) {
                    enqueue(range);
                }
                isAwaited |= range.message == number;
            }
            if (!isAwaited) {
                all.remove();
            }
        }
        retry();
    }

    private void expire(long now) {
        while (!open.isEmpty() && open.iterator().next().deadlineNanos <= now) {
            Range range = open.iterator().next();
            complete(range, timedOut(range));
        }
        expireAtNanos = open.isEmpty() ? WorkerCore.NEVER : open.iterator().next().deadlineNanos;
        retry();
    }

    private void complete(Range range, @Nullable ErrorDetails error) {
        open.remove(range);
        range.message = 0;
        if (!range.decisions.isEmpty()) {
            completed.accept(range.decisions, error);
        }
    }

    /** Sends what can be sent, and fails everything that is not confirmed. */
    void abandon(ErrorDetails error, long now) {
        merge(now);
        send(now);
        List.copyOf(open).forEach(range -> complete(range, error));
        unsent.clear();
        inFlight.clear();
    }

    private ErrorDetails timedOut(Range range) {
        return new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                subject(range) + " was not confirmed within " + settings.ackTimeoutNanos() / 1_000_000 + " ms"
                        + (range.problem.isEmpty() ? "" : ": " + range.problem),
                "expect the records to be delivered again, or raise the client's request timeout",
                true,
                Outcome.INDETERMINATE,
                where(range),
                null);
    }

    private ErrorDetails deleted(Range range) {
        return new ErrorDetails(
                ErrorCode.FAILED_PRECONDITION,
                "INVALID_RECORD_STATE",
                subject(range) + " has no effect, because the topic was deleted",
                "drop the delivery",
                false,
                Outcome.NOT_APPLIED,
                where(range),
                null);
    }

    private String subject(Range range) {
        long first = range.wire.getFirstOffset();
        long last = range.wire.getLastOffset();
        return "queue " + settings.queue() + ", " + range.route + ": the acknowledgement of "
                + (first == last ? "offset " + first : "offsets " + first + " to " + last);
    }

    private static Map<String, String> where(Range range) {
        return Map.of("topic", range.route.topic, "partition", Integer.toString(range.route.partition));
    }
}
