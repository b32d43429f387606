// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceCluster.Group;
import io.varve.simulation.mirror.SourceCluster.Place;
import io.varve.simulation.mirror.SourceCluster.Topic;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clients of the model source. Plain and idempotent producers write the input and a compacted table. A transformer turns input into output in
 * transactions that carry its offsets, and a second transactional producer overlaps with it. Two groups only consume.
 */
public final class SourceClients {
    public static final String INPUT = "input";
    public static final String OUTPUT = "output";
    public static final String TABLE = "table";
    public static final String LATE = "late";

    /** The groups' names fall into the first two partitions of the offsets topic, which are the only ones that a run has. */
    public static final String TRANSFORMER = "copiers";

    public static final String READER = "readers";
    public static final String MOVER = "mover";

    public static final List<String> TOPICS = List.of(INPUT, OUTPUT, TABLE, LATE);
    public static final List<String> GROUPS = List.of(TRANSFORMER, READER, MOVER);

    static final Place TRANSFORMED = new Place(INPUT, 0);

    private static final long MILLI = 1_000_000L;
    private static final int BATCH_BYTES_MAX = 2 << 10;
    private static final int KEYS = 6;

    /** The simulated cluster issues the same ids to its own producers (X7). */
    private static final long IDEMPOTENT_ID = 0;

    private static final long TRANSFORMER_ID = 1;
    private static final long OVERLAPPING_ID = 2;

    /** A committed transaction of the transformer: the offset that it committed, and where its output is. */
    record Transformation(SourceLog input, long inputEndOffset, List<Output> outputs) {}

    /** A batch of a transaction. */
    record Output(SourceLog log, SourceLog.Entry entry) {}

    private final SourceCluster source;
    private final Scheduler scheduler;
    private final SimRandom random;
    private final LongSupplier wallMillis;
    private final List<Transformation> transformations = new ArrayList<>();
    private final Map<SourceLog, Integer> sequences = new HashMap<>();
    private final Set<Long> inTransaction = new TreeSet<>();
    private final Set<String> stoppedGroups = new TreeSet<>();
    private boolean isRunning = true;
    private long values;
    private int stops;

    public SourceClients(SourceCluster source, Scheduler scheduler, SimRandom random, LongSupplier wallMillis) {
        this.source = source;
        this.scheduler = scheduler;
        this.random = random;
        this.wallMillis = wallMillis;
    }

    /** Creates the topics, and starts the clients. */
    public void begin(long deleteRetentionMillis) {
        // A log start beyond 2^31 needs several fillers (X9).
        long start = random.nextInt(4) > 0 ? 0 : random.logUniform(1, 1L << 33);
        source.create(INPUT, 1, Map.of(), start);
        source.create(OUTPUT, 1, Map.of(), 0);
        source.create(
                TABLE,
                1,
                Map.of("cleanup.policy", "compact", "delete.retention.ms", Long.toString(deleteRetentionMillis)),
                0);
        for (int batches = random.nextInt(20); batches > 0; batches--) {
            produce(INPUT);
            produce(TABLE);
        }
        every(300, () -> produce(INPUT));
        every(300, () -> produce(TABLE));
        every(900, () -> produce(LATE));
        every(600, this::transform);
        every(900, this::overlap);
        every(900, () -> consume(READER, List.of(INPUT, OUTPUT, TABLE)));
        every(1_200, () -> consume(MOVER, List.of(INPUT)));
    }

    private void every(long meanMillis, Runnable action) {
        later(2 * meanMillis, () -> {
            if (isRunning) {
                action.run();
            }
            every(meanMillis, action);
        });
    }

    private void later(long maxMillis, Runnable action) {
        scheduler.after(random.nextLong(maxMillis * MILLI), "source client", action);
    }

    /** Stops or starts all clients. Open transactions still end. */
    public void setRunning(boolean running) {
        isRunning = running;
        stops++;
        setMembers(running);
    }

    private void setMembers(boolean present) {
        GROUPS.forEach(name -> source.group(name).hasMembers = present && !stoppedGroups.contains(name));
    }

    /** Stops the clients, except that idle consumers stay in their groups, and one producer keeps writing without a break, for these times. */
    public void stopSoon(long consumersMillis, long producerMillis) {
        isRunning = false;
        int stop = ++stops;
        scheduler.after(
                consumersMillis * MILLI, "the source's consumers leave", () -> setMembers(stop != stops && isRunning));
        for (long millis = 0; millis < producerMillis; millis += 150) {
            scheduler.after(millis * MILLI, "a late producer", () -> produce(INPUT));
        }
    }

    /** The group's members leave the source for good. */
    public void stop(String group) {
        stoppedGroups.add(group);
        source.group(group).hasMembers = false;
    }

    /** Whether the clients are stopped and every transaction has ended. */
    public boolean isQuiet() {
        return !isRunning && inTransaction.isEmpty();
    }

    List<Transformation> transformations() {
        return transformations;
    }

    // ---- producers

    private @Nullable SourceLog anyPartition(String name) {
        Topic topic = source.topics().get(name);
        return topic == null ? null : random.pick(topic.partitions());
    }

    /** Appends one plain batch to the topic, if it exists. */
    public void produce(String topic) {
        SourceLog log = anyPartition(topic);
        if (log != null && random.nextInt(60) == 0) {
            log.append(otherControlBatch());
        } else if (log != null) {
            write(log, random.nextBoolean() ? IDEMPOTENT_ID : BatchHeader.NO_PRODUCER_ID, false);
        }
    }

    private Output write(SourceLog log, long producerId, boolean isTransactional) {
        BatchCodec codec = random.nextInt(8) == 0 ? BatchCodec.GZIP : BatchCodec.NONE;
        BatchBuilder builder = new BatchBuilder(codec, BATCH_BYTES_MAX, BATCH_BYTES_MAX);
        int count = 1 + random.nextInt(3);
        for (int i = 0; i < count; i++) {
            // The keys drift, so that some tombstones stay the last records of their keys (X13).
            byte[] key = ("k" + (values / KEYS + random.nextInt(2 * KEYS))).getBytes(StandardCharsets.UTF_8);
            byte[] value = random.nextInt(4) == 0 ? null : ("v" + values++).getBytes(StandardCharsets.UTF_8);
            builder.tryAppend(wallMillis.getAsLong(), key, value, List.of());
        }
        ByteBuffer bytes = builder.build();
        if (producerId != BatchHeader.NO_PRODUCER_ID) {
            // All producers of a partition share the counter: a mirror must not depend on sequences, in which
            // compaction leaves gaps (X7).
            int sequence = sequences.merge(log, count, Integer::sum) - count;
            BatchHeader.setProducer(bytes, 0, producerId, (short) 0, sequence, isTransactional);
        }
        return new Output(log, log.append(bytes));
    }

    /** Returns a control batch of a type that is no marker (X8). */
    private ByteBuffer otherControlBatch() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, BATCH_BYTES_MAX, BATCH_BYTES_MAX);
        builder.tryAppend(wallMillis.getAsLong(), new byte[] {0, 0, 0, 9}, new byte[2], List.of());
        ByteBuffer bytes = builder.build();
        bytes.putShort(BatchHeader.ATTRIBUTES_AT, BatchHeader.attributes(marker(0, false), 0));
        bytes.putShort(
                BatchHeader.ATTRIBUTES_AT, (short) (BatchHeader.attributes(bytes, 0) & ~BatchHeader.TRANSACTIONAL_BIT));
        return bytes.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(bytes, 0));
    }

    private ByteBuffer marker(long producerId, boolean commit) {
        return new TransactionMarker(producerId, (short) 0, commit, 0).encode(wallMillis.getAsLong());
    }

    // ---- transactions

    private void transform() {
        SourceLog input = source.log(TRANSFORMED);
        SourceLog output = anyPartition(OUTPUT);
        Group group = source.group(TRANSFORMER);
        if (input == null
                || output == null
                || input.lastStableOffset() <= group.offset(TRANSFORMED)
                || !inTransaction.add(TRANSFORMER_ID)) {
            return;
        }
        long inputEnd = input.lastStableOffset();
        List<Output> outputs = List.of(write(output, TRANSFORMER_ID, true));
        group.hasPendingOffsets = true;
        later(400, () -> {
            boolean commit = random.nextInt(5) > 0;
            end(TRANSFORMER_ID, outputs, commit, () -> {
                group.hasPendingOffsets = false;
                if (commit && source.log(TRANSFORMED) == input) {
                    group.commit(TRANSFORMED, inputEnd);
                    transformations.add(new Transformation(input, inputEnd, outputs));
                }
            });
        });
    }

    private void overlap() {
        if (inTransaction.add(OVERLAPPING_ID)) {
            List<Output> outputs = new ArrayList<>();
            Runnable writeOne = () -> {
                SourceLog log = anyPartition(random.nextBoolean() ? OUTPUT : TABLE);
                if (log != null && isRunning) {
                    outputs.add(write(log, OVERLAPPING_ID, true));
                }
            };
            writeOne.run();
            later(random.nextInt(6) == 0 ? 4_000 : 600, () -> {
                writeOne.run();
                later(300, () -> end(OVERLAPPING_ID, outputs, random.nextInt(3) > 0, () -> {}));
            });
        }
    }

    /** As in Kafka, the markers and the offsets of a transaction become visible one by one, in any order. */
    private void end(long producerId, List<Output> outputs, boolean commit, Runnable endOffsets) {
        List<Runnable> steps = new ArrayList<>(List.of(endOffsets));
        outputs.stream()
                .map(Output::log)
                .distinct()
                .forEach(log -> steps.add(() -> log.append(marker(producerId, commit))));
        random.shuffle(steps);
        steps.add(() -> inTransaction.remove(producerId));
        inTurn(steps.iterator());
    }

    private void inTurn(Iterator<Runnable> steps) {
        steps.next().run();
        if (steps.hasNext()) {
            later(random.nextInt(4) == 0 ? 800 : 50, () -> inTurn(steps));
        }
    }

    /** An operator aborts the transactions whose markers a truncation has removed. */
    void abortHanging(SourceLog log) {
        log.openTransactions().keySet().forEach(producerId -> log.append(marker(producerId, false)));
    }

    // ---- consumers

    private void consume(String name, List<String> topics) {
        for (String topic : stoppedGroups.contains(name) ? List.<String>of() : topics) {
            Topic found = source.topics().get(topic);
            for (int i = 0; found != null && i < found.partitions().size(); i++) {
                Place place = new Place(topic, i);
                long end = found.partitions().get(i).lastStableOffset();
                if (end > source.group(name).offset(place)) {
                    source.group(name).commit(place, end);
                }
            }
        }
    }
}
