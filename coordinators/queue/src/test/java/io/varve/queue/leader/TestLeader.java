// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.memory.StateMemory;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import io.varve.queue.core.BatchContents;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.Grant;
import io.varve.queue.core.PendingBudget;
import io.varve.queue.core.QueueBatch;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueueObserver;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.ReadResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A node in virtual time, with real cores. Each batch of its logs has one record of {@link #BATCH_BYTES}. */
final class TestLeader implements LeaderHost {

    static final int BATCH_BYTES = 100;

    /** One partition, with its stored state. */
    static final class Log {
        final QueuePartition key;
        final List<Port> open = new ArrayList<>();
        final SortedMap<Long, QueuePage> pages = new TreeMap<>();
        QueueHead head = QueueHead.getDefaultInstance();
        long endOffset;
        int leaderEpoch = 1;
        int opens;

        @Nullable
        Error refusal;

        @Nullable
        Error openFailure;

        @Nullable
        Error writeFailure;

        boolean isBroken;

        Log(int number) {
            key = new QueuePartition("mailers", new UUID(1, 1), number);
        }
    }

    final StateMemory pool = new StateMemory(1 << 30);
    final ManualLoop loop = new ManualLoop();
    final LeaderCores cores;
    final List<String> failures = new ArrayList<>();
    final List<Runnable> heldWrites = new ArrayList<>();
    QueueSettings settings = settings(30_000, false);
    boolean holdsWrites;
    int references;
    private final Map<Integer, Log> logs = new HashMap<>();

    TestLeader(LeaderCores.Limits limits) {
        cores = new LeaderCores(loop, this, new PendingBudget(1 << 20, pool), limits);
        loop.open("queue-loop", cores::endOfTurn);
    }

    static QueueSettings settings(int lockMillis, boolean storesLocks) {
        QueueSettings.Mode mode = new QueueSettings.Mode(false, false, false, storesLocks);
        return new QueueSettings(lockMillis, 0, 1_000, 1_000, QueueSettings.Backoff.NONE, null, mode);
    }

    Log log(int number) {
        return logs.computeIfAbsent(number, Log::new);
    }

    /** Runs an event, and all that follows from it without time passing. */
    void run(Runnable event) {
        loop.post(event);
        loop.runUntilIdle();
    }

    void append(int number, int records) {
        log(number).endOffset += records;
        run(() -> log(number).open.forEach(Port::pump));
    }

    void releaseWrites() {
        holdsWrites = false;
        run(() -> heldWrites.forEach(Runnable::run));
        heldWrites.clear();
    }

    /** Describes a grant as {@code PARTITION:FIRST-LAST#DELIVERY}, and releases it. */
    static String take(QueuePartition partition, Grant grant) {
        grant.release();
        return partition.partition() + ":"
                + String.join(
                        ",",
                        grant.ranges().stream()
                                .map(range ->
                                        range.firstOffset() + "-" + range.lastOffset() + "#" + range.deliveryCount())
                                .toList());
    }

    @Override
    public Leadership leadership(QueuePartition partition) {
        Log log = log(partition.partition());
        if (log.refusal != null) {
            throw new CoordinatorException(log.refusal);
        }
        return new Leadership("queue mailers, mails-" + partition.partition(), log.leaderEpoch, settings);
    }

    @Override
    public QueuePort port(OpenCore core) {
        return new Port(core, log(core.partition().partition()));
    }

    @Override
    public QueueObserver observer(OpenCore core) {
        return QueueObserver.NONE;
    }

    @Override
    public void failed(String doing, Throwable cause) {
        failures.add(doing + ": " + cause.getMessage());
    }

    private final class Batch implements QueueBatch {
        private final long offset;

        Batch(long offset) {
            this.offset = offset;
            references++;
        }

        @Override
        public long baseOffset() {
            return offset;
        }

        @Override
        public long lastOffset() {
            return offset;
        }

        @Override
        public int leaderEpoch() {
            return 1;
        }

        @Override
        public int sizeBytes() {
            return BATCH_BYTES;
        }

        @Override
        public BatchContents contents() {
            return BatchContents.Whole.ALL;
        }

        @Override
        public void retain() {
            references++;
        }

        @Override
        public void release() {
            references--;
        }
    }

    final class Port implements QueuePort {
        private final OpenCore core;
        private final Log log;
        private int reader;
        private long position;
        private boolean hasCredit;

        Port(OpenCore core, Log log) {
            this.core = core;
            this.log = log;
            log.open.add(this);
        }

        private ReadResult batchesFrom(long offset) {
            return new ReadResult(
                    LongStream.range(offset, log.endOffset).mapToObj(Batch::new).toList(), 0);
        }

        void pump() {
            if (hasCredit && position < log.endOffset) {
                int number = reader;
                ReadResult result = batchesFrom(position);
                position = log.endOffset;
                core.post(open -> open.onHead(number, result));
            }
        }

        @Override
        public void open() {
            log.opens++;
            log.head = log.head.toBuilder().setStateEpoch(log.opens).build();
            Error failure = log.openFailure;
            core.post(open -> {
                if (failure == null) {
                    open.onOpened(log.head, new TreeMap<>(log.pages));
                } else {
                    open.onOpenFailed(failure);
                }
            });
        }

        @Override
        public void write(QueueHead head, SortedMap<Long, QueuePage> pages) {
            Error failure = log.writeFailure;
            log.writeFailure = null;
            if (failure == null) {
                log.head = head;
                log.pages.putAll(pages);
            }
            Consumer<QueueCore> answer = failure == null ? QueueCore::onWritten : open -> open.onWriteFailed(failure);
            if (holdsWrites) {
                heldWrites.add(() -> core.run(answer));
            } else {
                core.post(answer);
            }
        }

        @Override
        public void openHead(int number, long offset, int lastReadEpoch) {
            reader = number;
            position = offset;
            hasCredit = false;
            core.post(open -> open.onHead(number, new ReadResult(List.of(), 0)));
        }

        @Override
        public void addHeadCredit(long bytes) {
            hasCredit = true;
            pump();
        }

        @Override
        public void closeHead() {
            hasCredit = false;
        }

        @Override
        public void read(long offset, int maxBytes) {
            core.post(open -> open.onRead(offset, batchesFrom(offset)));
        }

        @Override
        public long logStartOffset() {
            if (log.isBroken) {
                throw new IllegalStateException("the log is broken");
            }
            return 0;
        }

        @Override
        public boolean isMemoryShort() {
            return false;
        }

        @Override
        public void planCopy(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
            throw new AssertionError("the queue has no dead-letter topic");
        }

        @Override
        public void copy(DeadLetterBatch batch, List<DeadRecord> records) {
            throw new AssertionError("the queue has no dead-letter topic");
        }

        @Override
        public void closed() {
            if (!log.open.remove(this)) {
                failures.add("a port was closed twice");
            }
        }
    }
}
