// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.admin.StartOffsets;
import io.varve.broker.queue.dead.DeadLetterWriter;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.core.ReadResult;
import io.varve.queue.leader.OpenCore;
import io.varve.queue.state.StateMessages;
import io.varve.replication.PartitionStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Connects one core to its partition's log, its stored state and its dead-letter topic. <i>Confined to the queue loop.</i> */
final class CorePort implements QueuePort {
    /** How long a short read waits for the read budget. */
    private static final long READ_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeQueues node;
    private final OpenCore core;
    private final QueuePartition partition;
    private final ReadSession reads;
    private final PinnedMemory pinned = new PinnedMemory();
    private @Nullable CoreReader head;
    private final Set<CoreReader> shortReads = new HashSet<>();

    CorePort(NodeQueues node, OpenCore core) {
        this.node = node;
        this.core = core;
        this.partition = core.partition();
        // The core drops batches that wait too long, and a worker that stalls is disconnected by its own session.
        this.reads = node.data.reads(Caller.cluster(), (why, othersWait) -> {});
    }

    // ---- the stored state

    @Override
    public void open() {
        call(this::openState, (open, opened) -> open.onOpened(opened.head(), opened.pages()), QueueCore::onOpenFailed);
    }

    /** The coordinator uses the offsets only if the partition has no state yet (Q2, Q20). */
    private CompletableFuture<QueueStateCalls.Opened> openState() {
        TopicImage topic = node.topic(partition);
        GroupConfig config = node.image.get().groupConfig(partition.queue());
        OffsetQuery start = StartOffsets.query(
                config, topic.name(), partition.partition(), core.loop().nowMillis());
        OpenQueueStateRequest.Builder request = OpenQueueStateRequest.newBuilder()
                .setKey(StateMessages.key(partition))
                .setLeaderEpoch(core.leadership().leaderEpoch())
                .setPartitionCount(topic.partitions().size());
        return node.data
                .queries()
                .find(List.of(start, start.toBuilder().setBeginning(true).build()), QueueStateCalls.TIMEOUT)
                .thenCompose(found -> startOffset(start, found.get(0))
                        .thenCompose(offset -> node.states.open(request.setStartOffset(offset)
                                .setLogStartOffset(offset(found.get(1), true))
                                .build())));
    }

    /** O9: a lookup by time can need the object store, but a partition that has state does not need the result. */
    private CompletableFuture<Long> startOffset(OffsetQuery query, OffsetResult result) {
        if (query.hasTimestampMs() && result.getError().getReason() == ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR) {
            return node.states.hasState(partition).thenApply(hasState -> offset(result, hasState));
        }
        return CompletableFuture.completedFuture(offset(result, query.getBeginning()));
    }

    /** O9: while the object store is down, an offset below the true beginning lets the queue go on with the local records, and skips none. */
    private long offset(OffsetResult result, boolean acceptsLowerOffset) {
        if (acceptsLowerOffset && result.getError().getReason() == ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR) {
            return logStartOffset();
        }
        BrokerException.throwIfSet(result.getError());
        return result.getOffset();
    }

    @Override
    public void write(QueueHead stored, SortedMap<Long, QueuePage> pages) {
        call(
                () -> node.states.write(partition, stored, pages),
                (open, done) -> open.onWritten(),
                QueueCore::onWriteFailed);
    }

    /** Starts a request, and gives the core its outcome in a later turn. */
    private <T> void call(
            Supplier<CompletableFuture<T>> request,
            BiConsumer<QueueCore, T> onAnswer,
            BiConsumer<QueueCore, Error> onError) {
        CompletableFuture<T> outcome;
        try {
            outcome = request.get();
        } catch (BrokerException refusal) {
            outcome = CompletableFuture.failedFuture(refusal);
        }
        var unused = outcome.whenComplete((answer, failure) -> core.post(open -> {
            if (failure == null) {
                onAnswer.accept(open, answer);
            } else {
                onError.accept(open, BrokerException.errorOf(failure));
            }
        }));
    }

    // ---- the log

    @Override
    public void openHead(int number, long offset, int lastReadEpoch) {
        closeHead();
        CoreReader reader = new CoreReader(node, core, reads, pinned, false, new Head(number));
        head = reader;
        reader.start(offset, lastReadEpoch, 0);
        // A reader without credit is silent. This query follows it through the partition's loop, so its answer
        // comes after the end of a reader that has found the log truncated (Q18). It needs no object store.
        call(
                () -> node.data.queries().offset(Caller.cluster(), target(), PartitionQueries.Position.EARLIEST_LOCAL),
                (open, start) -> {
                    if (!reader.isClosed()) {
                        open.onHead(number, new ReadResult(List.of(), logStartOffset()));
                    }
                },
                (open, error) -> open.onHeadFailed(number, error));
    }

    private PartitionQueries.Target target() {
        return new PartitionQueries.Target(
                node.topic(partition).name(),
                partition.partition(),
                core.leadership().leaderEpoch());
    }

    @Override
    public void addHeadCredit(long bytes) {
        if (head != null) {
            head.addCredit(bytes);
        }
    }

    @Override
    public void closeHead() {
        if (head != null) {
            head.close();
            head = null;
        }
    }

    @Override
    public void read(long offset, int maxBytes) {
        ShortRead read = new ShortRead(offset);
        shortReads.add(read.reader);
        read.reader.start(offset, 0, maxBytes);
    }

    @Override
    public long logStartOffset() {
        return positions().map(PartitionStatus.Positions::logStartOffset).orElse(0L);
    }

    private Optional<PartitionStatus.Positions> positions() {
        return node.data
                .queries()
                .status(partition.topicId(), partition.partition())
                .map(PartitionStatus::positions);
    }

    @Override
    public boolean isMemoryShort() {
        return pinned.isExcessive() || reads.isFull();
    }

    // ---- dead letters

    @Override
    public void planCopy(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
        call(
                () -> node.prepareDeadLetters
                        .apply(partition, topic)
                        .thenCompose(ready -> node.deadLetters.plan(partition, topic, records, previous)),
                QueueCore::onCopyPlanned,
                (open, error) -> open.onCopyFailed(error, false));
    }

    @Override
    public void copy(DeadLetterBatch batch, List<DeadRecord> records) {
        call(
                () -> node.deadLetters.copy(partition, batch, records),
                (open, done) -> open.onCopied(),
                (open, error) -> open.onCopyFailed(error, DeadLetterWriter.isAbandoned(error)));
    }

    @Override
    public void closed() {
        closeHead();
        shortReads.forEach(CoreReader::close);
        reads.close();
    }

    private final class Head implements CoreReader.Sink {
        private final int number;

        Head(int number) {
            this.number = number;
        }

        @Override
        public void onBatches(QueueCore open, ReadResult result, boolean isAtEnd) {
            open.onHead(number, result);
        }

        @Override
        public void onEnd(QueueCore open, Error error, long offset) {
            PartitionStatus.Positions log = positions().orElse(null);
            if (error.getReason() == ErrorReason.ERROR_REASON_LOG_TRUNCATED) { // Q18
                open.onHeadTruncated(number, Long.parseLong(error.getMetadataOrThrow(ReadHandle.END_OFFSET)));
            } else if (error.getReason() != ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE || log == null) {
                open.onHeadFailed(number, error);
            } else if (offset < log.logStartOffset()) { // Q16
                open.onHeadBelowStart(number);
            } else if (offset > log.logEndOffset()) {
                open.onHeadTruncated(number, log.highWatermark());
            } else {
                open.onHeadFailed(number, error);
            }
        }
    }

    private final class ShortRead implements CoreReader.Sink {
        final CoreReader reader = new CoreReader(node, core, reads, pinned, true, this);
        private final long start;

        ShortRead(long start) {
            this.start = start;
        }

        private void close() {
            reader.close();
            shortReads.remove(reader);
        }

        @Override
        public void onBatches(QueueCore open, ReadResult result, boolean isAtEnd) {
            if (isAtEnd || !result.batches().isEmpty()) {
                close();
                open.onRead(start, result);
            } else { // The reader waits for the read budget.
                core.loop().schedule(READ_WAIT_NANOS, () -> {
                    if (!reader.isClosed()) {
                        core.run(this::answerEmpty);
                    }
                });
            }
        }

        @Override
        public void onEnd(QueueCore open, Error error, long offset) {
            if (error.getReason() == ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
                answerEmpty(open);
            } else {
                close();
                open.onReadFailed(start, error);
            }
        }

        private void answerEmpty(QueueCore open) {
            close();
            open.onRead(start, new ReadResult(List.of(), logStartOffset()));
        }
    }
}
