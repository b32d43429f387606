// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory;
import io.varve.proto.ErrorReasons;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** One core with a log, a stored state and a dead-letter topic in memory. It answers the core's requests in {@link #run}. */
final class CoreHarness implements QueuePort {
    static final int LOCK_MILLIS = 30_000;
    static final Error UNAVAILABLE =
            ErrorReasons.error(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, "the coordinator is down");

    final List<Batch> log = new ArrayList<>();
    final SortedMap<Long, QueuePage> pages = new TreeMap<>();
    final List<QueueHead> writes = new ArrayList<>();
    final List<DeadRecord> deadLetters = new ArrayList<>();
    QueueHead head = QueueHead.getDefaultInstance();
    PendingBudget budget = new PendingBudget(1 << 30, StateMemory.unbounded());
    QueueSettings settings;
    QueueCore core;
    long logStartOffset;
    long truncatedTo = -1;
    long damagedOffset = -1;
    long writtenPageBytes;
    int reads;
    int readsMax = Integer.MAX_VALUE;
    int mostReadsInFlight;
    private int readsInFlight;
    boolean refusesWrites;
    boolean refusesCopies;
    boolean areAcksUrgent = true;
    Runnable afterWrite = () -> {};
    Runnable afterCopy = () -> {};

    private final Deque<Runnable> events = new ArrayDeque<>();
    private final Set<String> appended = new HashSet<>();
    private long nowMillis = 1_000_000;
    private long producerIds;
    private int reader;
    private long readOffset = -1;
    private long creditBytes;

    CoreHarness(QueueSettings settings) {
        this.settings = settings;
        this.core = newCore();
    }

    static final class Batch implements QueueBatch {
        private final long baseOffset;
        private final int count;
        BatchContents contents;
        int references;

        Batch(long baseOffset, int count, BatchContents contents) {
            this.baseOffset = baseOffset;
            this.count = count;
            this.contents = contents;
        }

        @Override
        public long baseOffset() {
            return baseOffset;
        }

        @Override
        public long lastOffset() {
            return baseOffset + count - 1;
        }

        @Override
        public int leaderEpoch() {
            return 3;
        }

        @Override
        public int sizeBytes() {
            return 100 * Math.min(count, 10_000);
        }

        @Override
        public BatchContents contents() {
            return contents;
        }

        @Override
        public void retain() {
            references++;
        }

        @Override
        public void release() {
            assertThat(--references).isNotNegative();
        }
    }

    /** A worker that wants as many records as {@link #take} has asked for. */
    final class TestWorker implements Worker {
        final List<Grant> grants = new ArrayList<>();
        boolean finishesBatch;
        boolean isAlone = true;
        private int wanted;
        private int reported;

        /** Asks for records, and returns the offsets that have arrived since the last call. */
        List<Long> take(int records) {
            wanted = records;
            core.wake(this);
            run();
            List<Long> offsets = new ArrayList<>();
            for (; reported < grants.size(); reported++) {
                for (Grant.Range range : grants.get(reported).ranges()) {
                    LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                            .forEach(offsets::add);
                }
            }
            wanted = 0;
            return offsets;
        }

        /** Asks for any number of records while this time passes. */
        List<Long> takeFor(long millis) {
            wanted = Integer.MAX_VALUE;
            core.wake(this);
            advance(millis);
            return take(0);
        }

        Grant last() {
            return grants.get(grants.size() - 1);
        }

        /** Acknowledges with the receipt of the latest grant that has the first offset. */
        Answer ack(long first, long last, Ack.Action action) {
            Receipt receipt = null;
            for (Grant grant : grants) {
                if (grant.ranges().stream().anyMatch(one -> one.firstOffset() <= first && first <= one.lastOffset())) {
                    receipt = grant.receipt();
                }
            }
            return send(null, Ack.of(first, last, action, receipt));
        }

        @Override
        public Demand demand() {
            return new Demand(wanted, Long.MAX_VALUE, finishesBatch, isAlone, 0);
        }

        @Override
        public void reserve(Grant grant, boolean isSuspect) {
            wanted -= grant.recordCount();
        }

        @Override
        public void deliver(Grant grant) {
            grants.add(grant);
            grant.release();
        }

        @Override
        public void cancel(Grant grant) {}
    }

    /** The reply to acknowledgements, which is null until it arrives. */
    static final class Answer {
        Map<Integer, Error> errors;
    }

    // ---- what a test does

    TestWorker worker() {
        TestWorker worker = new TestWorker();
        core.join(worker);
        return worker;
    }

    Batch append(int count, BatchContents contents) {
        Batch batch = new Batch(log.isEmpty() ? 0 : log.get(log.size() - 1).lastOffset() + 1, count, contents);
        log.add(batch);
        return batch;
    }

    Batch append(int count) {
        return append(count, BatchContents.Whole.ALL);
    }

    void appendKeys(long... keyHashes) {
        append(keyHashes.length, new BatchContents.Scanned(deltas(keyHashes), keyHashes, new long[keyHashes.length]));
    }

    void appendDelayed(long... delayMillis) {
        long[] due = LongStream.of(delayMillis).map(delay -> nowMillis + delay).toArray();
        append(due.length, new BatchContents.Scanned(deltas(due), new long[due.length], due));
    }

    private static int[] deltas(long[] records) {
        return LongStream.range(0, records.length).mapToInt(i -> (int) i).toArray();
    }

    Answer send(Worker holder, Ack... acks) {
        Answer answer = new Answer();
        core.acknowledge(new AckRequest(List.of(acks), holder, areAcksUrgent, errors -> answer.errors = errors));
        run();
        return answer;
    }

    /** Ends the core as a crash would, and starts the next leader's. */
    void failOver() {
        core.close(UNAVAILABLE);
        core = newCore();
    }

    private QueueCore newCore() {
        QueueCore next = new QueueCore("queue q, jobs-0", settings, budget, this, QueueObserver.NONE);
        next.now(nowMillis, nowMillis);
        return next;
    }

    /** Lets time pass, with a turn whenever the core has asked for one. */
    void advance(long millis) {
        long end = nowMillis + millis;
        for (run(); nowMillis < end; run()) {
            assertThat(core.nextWakeMillis()).isGreaterThan(nowMillis);
            nowMillis = Math.min(end, core.nextWakeMillis());
            core.now(nowMillis, nowMillis);
        }
    }

    void run() {
        do {
            while (!events.isEmpty()) {
                events.removeFirst().run();
            }
            core.endOfTurn();
            pushHead();
        } while (!events.isEmpty());
    }

    void assertNothingIsHeld() {
        core.close(UNAVAILABLE);
        run();
        assertThat(log).allMatch(batch -> batch.references == 0);
        assertThat(budget.usedBytes()).isZero();
    }

    // ---- the port

    private void answer(Consumer<QueueCore> event) {
        QueueCore asking = core;
        events.add(() -> event.accept(asking));
    }

    @Override
    public void open() {
        head = head.toBuilder()
                .setStateEpoch(head.getStateEpoch() + 1)
                .setSequence(0)
                .build();
        answer(asking -> asking.onOpened(head, pages));
    }

    @Override
    public void write(QueueHead next, SortedMap<Long, QueuePage> changed) {
        writes.add(next);
        assertThat(changed.values().stream()
                                .mapToInt(QueuePage::getSerializedSize)
                                .sum()
                        + next.getSerializedSize())
                .isLessThan(256 << 10);
        if (next.getStateEpoch() != head.getStateEpoch()) {
            Error fenced = ErrorReasons.error(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH, "fenced");
            answer(asking -> asking.onWriteFailed(fenced));
        } else if (refusesWrites) {
            answer(asking -> asking.onWriteFailed(UNAVAILABLE));
        } else {
            head = next;
            writtenPageBytes += changed.values().stream()
                    .mapToInt(QueuePage::getSerializedSize)
                    .sum();
            pages.putAll(changed);
            pages.values().removeIf(page -> page.getSerializedSize() == 0);
            answer(asking -> {
                afterWrite.run();
                asking.onWritten();
            });
        }
    }

    @Override
    public void openHead(int number, long offset, int lastReadEpoch) {
        reader = number;
        creditBytes = 0;
        long end = truncatedTo;
        truncatedTo = -1;
        if (end >= 0) {
            answer(asking -> asking.onHeadTruncated(number, end));
        } else if (offset < logStartOffset) {
            answer(asking -> asking.onHeadBelowStart(number));
        } else {
            readOffset = offset;
            answer(asking -> asking.onHead(number, new ReadResult(List.of(), logStartOffset)));
        }
    }

    @Override
    public void addHeadCredit(long bytes) {
        creditBytes += bytes;
    }

    private void pushHead() {
        List<Batch> batches = readOffset < 0 ? List.of() : batchesFrom(readOffset, creditBytes);
        if (!batches.isEmpty()) {
            int number = reader;
            batches.forEach(batch -> creditBytes -= batch.sizeBytes());
            readOffset = batches.get(batches.size() - 1).lastOffset() + 1;
            answer(asking -> asking.onHead(number, new ReadResult(batches, logStartOffset)));
        }
    }

    private List<Batch> batchesFrom(long offset, long maxBytes) {
        List<Batch> batches = new ArrayList<>();
        long bytes = 0;
        for (Batch batch : log) {
            if (offset >= logStartOffset && batch.lastOffset() >= offset && bytes < maxBytes) {
                batch.retain();
                batches.add(batch);
                bytes += batch.sizeBytes();
            }
        }
        return batches;
    }

    @Override
    public void closeHead() {
        readOffset = -1;
    }

    @Override
    public void read(long offset, int maxBytes) {
        assertThat(++reads).as("the number of reads").isLessThanOrEqualTo(readsMax);
        mostReadsInFlight = Math.max(mostReadsInFlight, ++readsInFlight);
        events.add(() -> readsInFlight--);
        if (offset == damagedOffset) {
            answer(asking -> asking.onReadFailed(offset, UNAVAILABLE));
            return;
        }
        answer(asking -> asking.onRead(offset, new ReadResult(batchesFrom(offset, maxBytes), logStartOffset)));
    }

    @Override
    public long logStartOffset() {
        return logStartOffset;
    }

    @Override
    public boolean isMemoryShort() {
        return false;
    }

    @Override
    public void planCopy(String topic, List<DeadRecord> records, DeadLetterBatch previous) {
        DeadLetterBatch.Builder batch = DeadLetterBatch.newBuilder()
                .setTopic(topic)
                .setProducerId(previous == null ? ++producerIds : previous.getProducerId())
                .setBaseSequence(previous == null ? 0 : previous.getBaseSequence() + previous.getOffsetsCount());
        records.forEach(record -> batch.addOffsets(record.offset()));
        answer(asking -> asking.onCopyPlanned(batch.build()));
    }

    @Override
    public void copy(DeadLetterBatch batch, List<DeadRecord> records) {
        if (refusesCopies) {
            answer(asking -> asking.onCopyFailed(UNAVAILABLE, false));
            return;
        }
        if (appended.add(batch.getProducerId() + "/" + batch.getBaseSequence())) {
            deadLetters.addAll(records);
        }
        answer(asking -> {
            afterCopy.run();
            asking.onCopied();
        });
    }

    @Override
    public void closed() {}
}
