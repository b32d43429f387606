// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.BatchContents;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.ReadResult;
import io.varve.queue.leader.OpenCore;
import io.varve.queue.scan.BatchScanner;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.PartitionStatus;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.BatchSeen;
import io.varve.simulation.check.QueueEvents;
import io.varve.simulation.check.TopicKinds;
import io.varve.simulation.client.QueueScenario;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads a partition for one core, a few batches at a time, and counts the references to them. <i>Confined to the queue loop.</i> */
final class QueueReads {
    private static final int WINDOW_BYTES = 600;
    private static final int RECORDS_BYTES_MAX = 1 << 20;

    /** Compaction leaves the newest records alone. */
    private static final int UNCOMPACTED_OFFSETS = 30;

    /** A delivery in memory that needs no release. */
    private record Copy(ByteBuffer batches, List<AbortedRange> aborted, long logStartOffset) {
        static Copy of(Delivery delivery) {
            ByteBuffer batches = ByteBuffer.allocate(delivery.sizeBytes());
            delivery.batches().readBytes(batches);
            delivery.batches().release();
            return new Copy(batches.flip(), delivery.aborted(), delivery.logStartOffset());
        }
    }

    private final NodeQueues queues;
    private final OpenCore core;
    private final Partition partition;
    private final QueueSettings.Mode mode;
    private final boolean isCompacted;
    private @Nullable Head head;
    private int references;

    QueueReads(NodeQueues queues, OpenCore core, Partition partition) {
        this.queues = queues;
        this.core = core;
        this.partition = partition;
        this.mode = core.leadership().settings().mode();
        this.isCompacted = partition.name().equals(QueueScenario.JOBS + "-" + QueueScenario.COMPACTED_PARTITION);
    }

    void openHead(int number, long offset, int lastReadEpoch) {
        closeHead();
        head = new Head(number, offset, lastReadEpoch);
    }

    void addHeadCredit(long bytes) {
        Head open = Objects.requireNonNull(head);
        open.creditBytes += bytes;
        core.post(open::pass);
    }

    void closeHead() {
        if (head != null) {
            head.reader.close();
            head = null;
        }
    }

    void read(long offset, int maxBytes) {
        new Single(offset, Math.min(maxBytes, 1 + queues.random.nextInt(WINDOW_BYTES)));
    }

    void requireReleased() {
        if (references != 0 || head != null) {
            throw new IllegalStateException(core.leadership().name() + " is closed, but holds " + references
                    + " references to batches" + (head == null ? "" : " and its head reader"));
        }
    }

    private PartitionReader open(long offset, int lastReadEpoch, int windowBytes, ReadListener listener) {
        ReadIsolation isolation = mode.readsCommitted() ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED;
        return partition.read(
                new ReadRequest(
                        offset, lastReadEpoch, core.leadership().leaderEpoch(), Long.MAX_VALUE, windowBytes, isolation),
                listener);
    }

    private static Error error(RejectReason reason, String message) {
        return ErrorReasons.error(ErrorReason.valueOf("ERROR_REASON_" + reason.name()), message);
    }

    private ReadResult nothing() {
        return new ReadResult(List.of(), logStartOffset());
    }

    long logStartOffset() {
        return seen(partition.status().positions().logStartOffset());
    }

    private long seen(long startOffset) {
        if (queues.node.isAlive()) {
            queues.events().startSeen(partition.id(), startOffset);
        }
        return startOffset;
    }

    private boolean isRemote(long offset) {
        return offset < partition.status().positions().localStartOffset();
    }

    private void count(long offset) {
        queues.node
                .image()
                .topic(partition.id().topicId())
                .flatMap(TopicKinds::describe)
                .ifPresent(kind ->
                        queues.events().count((isRemote(offset) ? "remote" : "local") + " reads of " + kind, 1));
    }

    private ReadResult result(Copy copy) {
        List<Batch> batches = new ArrayList<>();
        ByteBuffer run = copy.batches();
        for (int at = 0; at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
            ByteBuffer batch = run.slice(at, BatchHeader.sizeInBytes(run, at));
            BatchContents contents = isAborted(batch, copy.aborted())
                    ? BatchContents.Whole.NONE
                    : BatchScanner.contents(compact(batch), 0, mode);
            batches.add(new Batch(BatchId.seen(batch, 0), batch.limit(), contents));
        }
        if (!batches.isEmpty()) {
            count(batches.get(0).lastOffset());
        }
        return new ReadResult(batches, seen(copy.logStartOffset()));
    }

    private static boolean isAborted(ByteBuffer batch, List<AbortedRange> aborted) {
        long offset = BatchHeader.baseOffset(batch, 0);
        return BatchHeader.isTransactional(batch, 0)
                && aborted.stream()
                        .anyMatch(range -> range.producerId() == BatchHeader.producerId(batch, 0)
                                && range.firstOffset() <= offset
                                && offset < range.markerOffset());
    }

    /** The checks cannot follow a log that is really compacted. Once they are old enough, some single records and some whole batches are left out instead. */
    private ByteBuffer compact(ByteBuffer batch) {
        if (!isCompacted || BatchHeader.nextOffset(batch, 0) > partition.highWatermark() - UNCOMPACTED_OFFSETS) {
            return batch;
        }
        boolean isEmptied = BatchHeader.baseOffset(batch, 0) % 7 == 0;
        ByteBuffer thin = BatchFilter.thin(batch, 0, RECORDS_BYTES_MAX, record -> {
            boolean isRemoved = isEmptied || record.offset() % 3 == 0;
            if (isRemoved) {
                queues.events().compacted(partition.id(), record.offset());
            }
            return !isRemoved;
        });
        return thin == null ? batch : thin;
    }

    /** The partition's reader runs one window ahead of the core's credit, because it reports nothing without credit. */
    private final class Head implements ReadListener {
        private final int number;
        private final PartitionReader reader;
        private final Deque<Copy> held = new ArrayDeque<>();
        private long position;
        private long creditBytes;
        private boolean isAnnounced;

        Head(int number, long offset, int lastReadEpoch) {
            this.number = number;
            this.position = offset;
            this.reader = open(offset, lastReadEpoch, WINDOW_BYTES, this);
        }

        @Override
        public void onDelivery(Delivery delivery) {
            Copy copy = Copy.of(delivery);
            position = delivery.nextOffset();
            core.post(open -> {
                held.add(copy);
                if (!isAnnounced) {
                    isAnnounced = true;
                    open.onHead(number, new ReadResult(List.of(), seen(copy.logStartOffset())));
                }
                pass(open);
            });
        }

        /** It also passes what was in flight when the core closed the reader. */
        void pass(QueueCore open) {
            while (creditBytes > 0 && !held.isEmpty()) {
                Copy copy = held.remove();
                creditBytes -= copy.batches().limit();
                reader.consumed(copy.batches().limit());
                open.onHead(number, result(copy));
            }
        }

        @Override
        public void onTruncated(long endOffset, int previousEpoch, String message) {
            queues.events().count("truncations", 1);
            core.post(open -> open.onHeadTruncated(number, endOffset));
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            PartitionStatus.Positions log = partition.status().positions();
            if (reason != RejectReason.OFFSET_OUT_OF_RANGE) {
                core.post(open -> open.onHeadFailed(number, error(reason, message)));
            } else if (position > log.logEndOffset()) {
                onTruncated(log.logEndOffset(), 0, message);
            } else {
                core.post(open -> open.onHeadBelowStart(number));
            }
        }
    }

    /** A reader that ends with its first answer. */
    private final class Single implements ReadListener {
        private final PartitionReader reader;
        private final long offset;
        private boolean isAnswered;

        Single(long offset, int maxBytes) {
            this.offset = offset;
            this.reader = open(offset, 0, maxBytes, this);
        }

        @Override
        public void onDelivery(Delivery delivery) {
            Copy copy = Copy.of(delivery);
            if (copy.batches().hasRemaining() || !isRemote(offset)) { // O10: the block is still loading.
                answer(open -> open.onRead(offset, result(copy)));
            }
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            answer(open -> {
                if (reason == RejectReason.OFFSET_OUT_OF_RANGE) {
                    open.onRead(offset, nothing());
                } else {
                    open.onReadFailed(offset, error(reason, message));
                }
            });
        }

        private void answer(Consumer<QueueCore> event) {
            if (!isAnswered && queues.node.isAlive()) {
                isAnswered = true;
                reader.close();
                core.post(event);
            }
        }
    }

    private final class Batch implements QueueEvents.Identified {
        private final BatchSeen seen;
        private final int sizeBytes;
        private final BatchContents contents;
        private int count = 1;

        Batch(BatchSeen seen, int sizeBytes, BatchContents contents) {
            this.seen = seen;
            this.sizeBytes = sizeBytes;
            this.contents = contents;
            references++;
        }

        @Override
        public BatchSeen seen() {
            return seen;
        }

        @Override
        public long baseOffset() {
            return seen.baseOffset();
        }

        @Override
        public long lastOffset() {
            return seen.endOffset() - 1;
        }

        @Override
        public int leaderEpoch() {
            return seen.leaderEpoch();
        }

        @Override
        public int sizeBytes() {
            return sizeBytes;
        }

        @Override
        public BatchContents contents() {
            return contents;
        }

        @Override
        public void retain() {
            change(1);
        }

        @Override
        public void release() {
            change(-1);
        }

        private void change(int by) {
            if (count == 0) {
                throw new IllegalStateException("batch " + seen + " is used after its last release");
            }
            count += by;
            references += by;
        }
    }
}
