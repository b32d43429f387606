// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.TopicsView;
import io.varve.memory.StateMemory;
import io.varve.proto.v1.Error;
import io.varve.queue.QueueCoordinator;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** One shard of the real coordinator on a manual loop, with a log in memory. The test decides when appends are committed. */
final class TestStates {
    static final String QUEUE = "mailers";
    static final int SHARD = QueueStates.TOPIC.shardOf(QUEUE);
    static final UUID MAILS = new UUID(1, 1);
    static final UUID BILLS = new UUID(2, 2);

    final ManualLoop loop = new ManualLoop();
    final MemoryCoordinatorLog log;
    QueueCoordinator coordinator;
    StateMemory pool;
    boolean commits = true;
    private final QueueStates.Limits limits;
    private final int poolBytes;
    private int epoch;

    TestStates(QueueStates.Limits limits) {
        this(limits, 1 << 20, 1 << 20);
    }

    TestStates(QueueStates.Limits limits, int batchBytes, int poolBytes) {
        this.limits = limits;
        this.log = MemoryCoordinatorLog.holding(batchBytes);
        this.poolBytes = poolBytes;
        failOver(10, MAILS, BILLS);
    }

    /** Loads the shard on another node, which has these topics. Appends in flight are lost. */
    void failOver(long metadataIndex, UUID... topics) {
        log.pending.clear();
        pool = new StateMemory(poolBytes);
        coordinator = new QueueCoordinator(limits, pool, loop, (doing, cause) -> {
            throw new AssertionError(doing, cause);
        });
        topics(metadataIndex, topics);
        coordinator.runtime().onLeading(SHARD, ++epoch, log);
        settle();
    }

    void failOver() {
        failOver(10, MAILS, BILLS);
    }

    void topics(long metadataIndex, UUID... ids) {
        Map<UUID, TopicsView.Topic> byId = new HashMap<>();
        for (UUID id : ids) {
            byId.put(id, new TopicsView.Topic(id, id.equals(MAILS) ? "mails" : "bills", 2, false));
        }
        coordinator.runtime().topicsChanged(new TopicsView(metadataIndex, byId, Map.of()));
        settle();
    }

    void settle() {
        loop.runUntilIdle();
        while (commits && !log.pending.isEmpty()) {
            commitOne();
        }
    }

    void commitOne() {
        log.commit();
        loop.runUntilIdle();
    }

    <A> A get(CompletableFuture<A> call) {
        settle();
        assertThat(call).isDone();
        return call.join();
    }

    Error refusal(CompletableFuture<?> call) {
        settle();
        assertThat(call).isCompletedExceptionally();
        return ((CoordinatorException) call.handle((value, failure) -> failure).join()).error();
    }

    /** Returns the records that compaction would keep in the end. */
    List<StateRecord> compacted() {
        Map<ByteBuffer, StateRecord> last = new LinkedHashMap<>();
        for (ByteBuffer batch : log.batches) {
            for (BatchReader records = BatchReader.of(batch.duplicate(), 1 << 20); records.hasNext(); ) {
                LogRecord record = records.next();
                StateRecord decoded = StateRecord.decode(record.offset(), record.key(), record.value());
                last.put(ByteBuffer.wrap(decoded.key()), decoded);
            }
        }
        return last.values().stream().filter(record -> record.value() != null).toList();
    }
}
