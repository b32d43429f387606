// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.coordinator.core.Done;
import io.varve.proto.ErrorReasons;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.v1.Error;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueuePort;
import io.varve.queue.leader.OpenCore;
import io.varve.queue.state.StateMessages;
import io.varve.replication.Partition;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a core finds on a simulated node: the real partition, and the coordinator and the dead-letter topic across the simulated network. */
final class SimQueuePort implements QueuePort {
    private static final int ONE_IN_MEMORY_SHORT = 50;
    private static final long LEAK_CHECK_NANOS = 3_000_000_000L;

    private final NodeQueues queues;
    private final OpenCore core;
    private final Partition partition;
    private final QueueReads reads;
    private final DeadLetterCopies copies;

    SimQueuePort(NodeQueues queues, OpenCore core, Partition partition) {
        this.queues = queues;
        this.core = core;
        this.partition = partition;
        this.reads = new QueueReads(queues, core, partition);
        this.copies = new DeadLetterCopies(queues, core);
    }

    @Override
    public void open() {
        var unused = queues.controller
                .markQueueTopics(List.of(core.partition().topicId())) // Q31
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        openState();
                    } else {
                        core.post(open -> open.onOpenFailed(BrokerException.errorOf(failure)));
                    }
                });
    }

    private void openState() {
        boolean startsAtLatest = queues.scenario.queue(core.partition().queue()).startsAtLatest();
        int partitions = queues.node
                .image()
                .topic(core.partition().topicId())
                .map(topic -> topic.partitions().size())
                .orElse(1);
        OpenQueueStateRequest request = OpenQueueStateRequest.newBuilder()
                .setKey(StateMessages.key(core.partition()))
                .setLeaderEpoch(core.leadership().leaderEpoch())
                .setStartOffset(
                        startsAtLatest ? Math.max(logStartOffset(), partition.highWatermark()) : logStartOffset())
                .setLogStartOffset(logStartOffset())
                .setPartitionCount(partitions)
                .build();
        call(
                request,
                OpenQueueStateResponse.class,
                QueueCore::onOpenFailed,
                opened -> load(opened.getHead(), new TreeMap<>(), opened.getPages()));
    }

    private void load(QueueHead head, SortedMap<Long, QueuePage> pages, PagePiece piece) {
        piece.getPagesList().forEach(page -> pages.put(page.getNumber(), StateMessages.parse(page)));
        if (!piece.getMore()) {
            core.post(open -> open.onOpened(head, pages));
            return;
        }
        ReadQueuePagesRequest request = ReadQueuePagesRequest.newBuilder()
                .setKey(StateMessages.key(core.partition()))
                .setStateEpoch(head.getStateEpoch())
                .setFirstPage(pages.lastKey() + 1)
                .build();
        call(request, PagePiece.class, QueueCore::onOpenFailed, next -> load(head, pages, next));
    }

    @Override
    public void write(QueueHead head, SortedMap<Long, QueuePage> pages) {
        call(
                StateMessages.write(core.partition(), head, pages),
                Done.class,
                QueueCore::onWriteFailed,
                done -> core.post(QueueCore::onWritten));
    }

    private <R> void call(Message request, Class<R> type, BiConsumer<QueueCore, Error> failed, Consumer<R> answered) {
        if (queues.node.isAlive()) {
            queues.callCoordinator(core.partition().queue(), request, answer -> {
                if (answer instanceof Error error) {
                    queues.events().count(ErrorReasons.name(error.getReason()), 1);
                    core.post(open -> failed.accept(open, error));
                } else {
                    answered.accept(type.cast(answer));
                }
            });
        }
    }

    @Override
    public void openHead(int reader, long offset, int lastReadEpoch) {
        reads.openHead(reader, offset, lastReadEpoch);
    }

    @Override
    public void addHeadCredit(long bytes) {
        reads.addHeadCredit(bytes);
    }

    @Override
    public void closeHead() {
        reads.closeHead();
    }

    @Override
    public void read(long offset, int maxBytes) {
        reads.read(offset, maxBytes);
    }

    @Override
    public long logStartOffset() {
        return reads.logStartOffset();
    }

    @Override
    public boolean isMemoryShort() {
        return queues.random.nextInt(ONE_IN_MEMORY_SHORT) == 0;
    }

    @Override
    public void planCopy(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
        copies.plan(topic, records, previous);
    }

    @Override
    public void copy(DeadLetterBatch batch, List<DeadRecord> records) {
        copies.copy(batch, records);
    }

    /** A waiting poll may still hold batches, so the check for leaks comes later. */
    @Override
    public void closed() {
        queues.node
                .loop()
                .after(
                        LEAK_CHECK_NANOS,
                        "look for leaked batches",
                        () -> queues.loop().post(reads::requireReleased));
    }
}
