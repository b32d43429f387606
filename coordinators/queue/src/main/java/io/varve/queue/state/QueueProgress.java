// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.coordinator.v1.PackedQueueState;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.proto.internal.v1.NumberedPage;
import io.varve.queue.core.Pages;
import io.varve.queue.core.QueuePartition;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a queue has done above its start offset in one partition, in a form that another cluster can load (Q24). It has no locks or epochs, and equal
 * states have equal bytes. <i>Immutable.</i>
 *
 * @param bytes a serialized {@link PackedQueueState}. Methods throw an {@link IllegalArgumentException} if it is malformed.
 */
public record QueueProgress(ByteString bytes) {
    /** The start offset is the whole state. */
    public static final QueueProgress NONE = new QueueProgress(ByteString.EMPTY);

    /** The tagged field of Kafka's DescribeShareGroupOffsets. In the request it asks for the progress, and in a partition of the response it has it. */
    public static final int KAFKA_TAG = 22_024;

    /** Twice the bound of Q9, which one batch can exceed. It bounds the pages that a few bytes can describe. */
    private static final long RECORDS_MAX = 8 << 20;

    private static final int REASON_BYTES_MAX = 200;
    private static final int FRAMING_BYTES = 32;

    /** @param failures as {@link PackedQueueState} has them */
    private record Span(long first, long end, int failures, long dueMillis, String reason) {
        Span until(long offset) {
            return new Span(first, offset, failures, dueMillis, reason);
        }

        boolean isContinuedBy(Span next) {
            return next.equals(new Span(end, next.end, failures, dueMillis, reason));
        }
    }

    /** Parses every page, so it should not run on the coordinator's loop. */
    public static QueueProgress of(StoredPartition stored, long maxBytes) {
        Packer packer = new Packer(stored.head().getEndOffset(), maxBytes);
        stored.parsedPages()
                .forEach((number, page) -> page.getRunsList().forEach(run -> {
                    long first = number * Pages.OFFSETS + run.getFirst();
                    long end = first + run.getCount();
                    packer.add(
                            run.getState() == StoredState.STORED_STATE_DEAD
                                    ? new Span(first, end, -1 - run.getFailures(), 0, run.getReason())
                                    : new Span(first, end, run.getFailures(), run.getDueMs(), ""));
                }));
        return packer.finish();
    }

    /** Returns a partial state in which every record from the start offset on is new. */
    public static QueueProgress unknown() {
        return new QueueProgress(
                PackedQueueState.newBuilder().setPartial(true).build().toByteString());
    }

    public boolean isEmpty() {
        return bytes.isEmpty();
    }

    /** Returns whether the state of later records was left out, so that a copy delivers them as new records. */
    public boolean isPartial() {
        return parse().getPartial();
    }

    /** Returns the first unfinished offset, or the given start offset if that is the whole state. */
    public long startOr(long startOffset) {
        PackedQueueState state = parse();
        return state.getGapsCount() == 0 ? startOffset : state.getGaps(0);
    }

    /** Returns the state that a log with this end offset gets. It is not marked as partial. */
    public QueueProgress upTo(long endOffset) {
        return isEmpty() ? this : repack(endOffset, Long.MAX_VALUE);
    }

    /** Returns the state of the lowest offsets that fits into this size. */
    public QueueProgress within(long maxBytes) {
        return bytes.size() <= maxBytes || startOr(-1) < 0 ? this : repack(Long.MAX_VALUE, maxBytes);
    }

    private QueueProgress repack(long endOffset, long maxBytes) {
        PackedQueueState state = parse();
        Packer packer = new Packer(Math.min(endOffset, state.getEndOffset()), maxBytes);
        for (Cursor runs = new Cursor(state); runs.hasNext(); ) {
            packer.add(runs.next());
        }
        return packer.finish();
    }

    /** Returns whether a record above this state's start offset is done here, but not in the other state. */
    public boolean isAheadOf(QueueProgress other, long otherStartOffset) {
        PackedQueueState state = other.parse();
        Cursor theirs = new Cursor(
                state.getGapsCount() > 0
                        ? state
                        : state.toBuilder().setEndOffset(otherStartOffset).build());
        Cursor ours = new Cursor(parse());
        Span unfinished = theirs.next();
        for (long doneFrom = ours.next().end; doneFrom < Long.MAX_VALUE; ) {
            Span next = ours.next();
            while (unfinished.end <= doneFrom) {
                unfinished = theirs.next();
            }
            if (Math.max(doneFrom, unfinished.first) < next.first) {
                return true;
            }
            doneFrom = next.end;
        }
        return false;
    }

    /** Returns the pages, and a head that has only the end offset. */
    public StoredPartition unpack(QueuePartition partition) {
        PackedQueueState state = parse();
        SortedMap<Long, ByteString> pages = new TreeMap<>();
        for (Cursor runs = new Cursor(state); runs.hasNext(); ) {
            Span span = runs.next();
            var run = StoredRun.newBuilder().setFailures(span.failures).setDueMs(span.dueMillis);
            if (span.failures < 0) {
                run.setState(StoredState.STORED_STATE_DEAD)
                        .setFailures(-1 - span.failures)
                        .setReason(span.reason);
            }
            for (long first = span.first; first < span.end; first += run.getCount()) {
                run.setFirst((int) (first % Pages.OFFSETS));
                run.setCount((int) Math.min(span.end - first, Pages.OFFSETS - run.getFirst()));
                // Serialized messages merge when they are concatenated.
                pages.merge(
                        Pages.of(first),
                        QueuePage.newBuilder().addRuns(run).build().toByteString(),
                        ByteString::concat);
            }
        }
        List<NumberedPage> numbered = new ArrayList<>();
        pages.forEach((number, page) -> numbered.add(NumberedPage.newBuilder()
                .setNumber(number)
                .setPage(ByteString.copyFrom(page.toByteArray()))
                .build()));
        return new StoredPartition(
                partition,
                QueueHead.newBuilder().setEndOffset(state.getEndOffset()).build(),
                numbered);
    }

    private PackedQueueState parse() {
        try {
            return PackedQueueState.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the copied state of a queue cannot be parsed", e);
        }
    }

    /** Reads and checks the runs. After the last one, it returns all offsets from the end offset on. */
    private static final class Cursor {
        private final PackedQueueState state;
        private Span last = new Span(0, 0, 0, 0, "");
        private int index;
        private int dead;
        private long records;

        Cursor(PackedQueueState state) {
            this.state = state;
            int runs = state.getGapsCount();
            require(state.getCountsCount() == runs
                    && state.getFailuresCount() == runs
                    && state.getDueDeltasMsCount() == runs);
        }

        boolean hasNext() {
            return index < state.getGapsCount();
        }

        Span next() {
            if (!hasNext()) {
                return new Span(state.getEndOffset(), Long.MAX_VALUE, 0, 0, "");
            }
            long first = last.end + state.getGaps(index);
            long end = first + state.getCounts(index);
            int failures = state.getFailures(index);
            records += end - first;
            require(last.end <= first && first < end && end <= state.getEndOffset() && records <= RECORDS_MAX);
            require(failures >= 0
                    || (dead < state.getReasonsCount() && state.getReasons(dead).length() <= REASON_BYTES_MAX));
            long dueMillis = last.dueMillis + state.getDueDeltasMs(index++);
            last = new Span(first, end, failures, dueMillis, failures < 0 ? state.getReasons(dead++) : "");
            return last;
        }

        private void require(boolean isValid) {
            if (!isValid) {
                throw new IllegalArgumentException("run " + index + " in the copied state of a queue is malformed");
            }
        }
    }

    /** Joins equal neighbours, and lowers the end offset to the first run that does not fit. */
    private static final class Packer {
        private final PackedQueueState.Builder state = PackedQueueState.newBuilder();
        private long endOffset;
        private long bytesLeft;
        private long recordsLeft = RECORDS_MAX;
        private Span written = new Span(0, 0, 0, 0, "");
        private @Nullable Span open;

        Packer(long endOffset, long maxBytes) {
            this.endOffset = endOffset;
            this.bytesLeft = maxBytes - FRAMING_BYTES;
        }

        void add(Span whole) {
            if (whole.first >= endOffset) {
                return;
            }
            Span span = whole.until(Math.min(whole.end, endOffset));
            Span before = open == null ? written : open;
            boolean joins = open != null && before.isContinuedBy(span);
            recordsLeft -= span.end - span.first;
            bytesLeft -=
                    CodedOutputStream.computeInt64SizeNoTag(span.end - span.first) + (joins ? 0 : size(before, span));
            if (bytesLeft < 0 || recordsLeft < 0) {
                state.setPartial(!isUnread(span));
                endOffset = span.first; // Q24: a run that is left out must not count as done.
            } else if (joins) {
                open = before.until(span.end);
            } else {
                write();
                open = span;
            }
        }

        private static int size(Span before, Span span) {
            return CodedOutputStream.computeInt64SizeNoTag(span.first - before.end)
                    + CodedOutputStream.computeSInt32SizeNoTag(span.failures)
                    + CodedOutputStream.computeSInt64SizeNoTag(span.dueMillis - before.dueMillis)
                    + (span.failures < 0 ? 1 + CodedOutputStream.computeStringSizeNoTag(span.reason) : 0);
        }

        /** Available records at the end are like records that were never read. */
        private boolean isUnread(Span span) {
            return span.end == endOffset && span.failures == 0 && span.dueMillis == 0;
        }

        private void write() {
            if (open != null) {
                state.addGaps(open.first - written.end)
                        .addCounts((int) (open.end - open.first))
                        .addFailures(open.failures)
                        .addDueDeltasMs(open.dueMillis - written.dueMillis);
                if (open.failures < 0) {
                    state.addReasons(open.reason);
                }
                written = open;
            }
        }

        QueueProgress finish() {
            if (open != null && isUnread(open)) {
                endOffset = open.first;
            } else {
                write();
            }
            return new QueueProgress(state.setEndOffset(state.getGapsCount() == 0 ? 0 : endOffset)
                    .build()
                    .toByteString());
        }
    }
}
