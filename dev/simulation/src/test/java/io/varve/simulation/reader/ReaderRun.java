// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import com.google.protobuf.ByteString;
import io.varve.client.OutOfRange;
import io.varve.client.Start;
import io.varve.client.internal.position.ReaderCore;
import io.varve.proto.Uuids;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** One seed: up to three members of one kind read a topic for 40 s while it changes, and then get 30 s to finish. */
final class ReaderRun {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;
    private static final long FAULTS_NANOS = 40 * SECOND;
    private static final long END_NANOS = 70 * SECOND;

    /** How long a node may be behind the metadata. */
    private static final long LAG_NANOS = 400 * MILLI;

    enum Kind {
        POLL,
        LISTEN,
        TRANSFORM
    }

    final SimRandom random;
    final GroupHost host = new GroupHost();
    final ReaderLedger ledger;
    final ReaderCore.Settings settings;

    /** Whether members only close cleanly, and no message is lost. No reader may then repeat a record. */
    final boolean isGentle;

    private final Kind kind;
    private final Scheduler scheduler;
    private final SimReader[] readers;

    /** The topic's partitions from each time on; none while it is deleted. */
    private final TreeMap<Long, List<ModelLog>> history = new TreeMap<>(Map.of(Long.MIN_VALUE, List.of()));

    private final List<ModelLog> allLogs = new ArrayList<>();
    private long ids;
    private int topics;
    private long toldNanos;

    ReaderRun(long seed, Map<String, Long> counts) {
        random = new SimRandom(seed);
        scheduler = new Scheduler(random, new Trace());
        kind = Kind.values()[(int) (seed % 3)];
        isGentle = random.chance(0.25);
        ledger = new ReaderLedger(isGentle || kind == Kind.TRANSFORM, counts);
        settings = new ReaderCore.Settings(
                GroupHost.GROUP,
                random.chance(0.75) ? Start.LATEST : Start.EARLIEST,
                kind == Kind.POLL ? OutOfRange.FAIL_IF_DELETED : OutOfRange.NEAREST_AND_REPORT);
        readers = new SimReader[1 + random.nextInt(3)];
    }

    /** @throws AssertionError at the first violation */
    void run() {
        create();
        host.lead(true);
        write();
        after(SECOND, this::disturb);
        for (int i = 0; i < readers.length; i++) {
            int slot = i;
            after(random.between(500, 3_000) * MILLI, () -> keepRunning(slot));
        }
        check();
        scheduler.runUntil(END_NANOS);
        ledger.checkEnd(logs(), host.committed());
    }

    // ---- for the readers

    long now() {
        return scheduler.now();
    }

    long nextId() {
        return ++ids;
    }

    void after(long nanos, Runnable event) {
        scheduler.after(nanos, "event", () -> {
            host.advanceTo(now());
            event.run();
            host.advanceTo(now());
        });
    }

    /** Returns how long a message takes. */
    long delay() {
        return random.logUniform(MILLI / 10, 50 * MILLI);
    }

    boolean losesAnswer() {
        return !isGentle && abortsTransaction();
    }

    boolean abortsTransaction() {
        return now() < FAULTS_NANOS && random.chance(0.1);
    }

    /** Returns the topic's partitions as some node knows them. */
    List<ModelLog> lateView() {
        return history.floorEntry(now() - random.nextLong(LAG_NANOS)).getValue();
    }

    Optional<ModelLog> log(ByteString topicId, int partition) {
        return allLogs.stream()
                .filter(log -> log.topicId.equals(topicId) && log.partition == partition)
                .findFirst();
    }

    // ---- the topic

    private List<ModelLog> logs() {
        return history.lastEntry().getValue();
    }

    private void create() {
        change(List.of(), Uuids.toBytes(new UUID(1, ++topics)), 1 + random.nextInt(4));
    }

    private void change(List<ModelLog> kept, ByteString topicId, int partitions) {
        List<ModelLog> logs = new ArrayList<>(kept);
        while (logs.size() < partitions) {
            logs.add(new ModelLog(topicId, logs.size()));
            allLogs.add(logs.get(logs.size() - 1));
        }
        history.put(now(), logs);
        toldNanos = Math.max(toldNanos + 1, now() + random.nextLong(LAG_NANOS));
        after(toldNanos - now(), () -> host.topicChanged(logs, ledger));
    }

    /** Partitions with a high number are quiet for seconds. */
    private void write() {
        if (!logs().isEmpty()) {
            ModelLog log = logs().get(Math.min(logs().size() - 1, (int) (random.exponential(70) / 100)));
            boolean isTransaction = random.chance(0.4);
            boolean isAborted = isTransaction && random.chance(0.5);
            for (int i = random.nextInt(5); i >= 0; i--) {
                log.append(isAborted ? 0 : nextId());
            }
            if (isTransaction) {
                log.append(0);
            }
        }
        if (now() < FAULTS_NANOS) {
            after(random.exponential(100 * MILLI), this::write);
        }
    }

    // ---- the faults

    private void disturb() {
        if (now() >= FAULTS_NANOS) {
            return;
        }
        if (random.chance(0.5)) {
            disturbReader(readers[random.nextInt(readers.length)]);
        } else if (!logs().isEmpty()) {
            disturbTopic(random.pick(logs()));
        }
        after(random.exponential(SECOND), this::disturb);
    }

    private void disturbTopic(ModelLog log) {
        switch (random.nextInt(8)) {
            case 0 -> {
                ledger.count("topics recreated");
                change(List.of(), ByteString.EMPTY, 0);
                after(random.logUniform(MILLI, 2 * SECOND), this::create);
            }
            case 1, 2 -> change(logs(), log.topicId, Math.min(8, logs().size() + 1 + random.nextInt(2)));
            case 3, 4 -> log.start = (int) random.between(log.start, log.end());
            case 5, 6 -> {
                log.elect(Math.max(log.start, log.end() - random.nextInt(10)));
                ledger.truncated(log);
            }
            default -> log.elect(log.end());
        }
    }

    private void disturbReader(SimReader reader) {
        long longer = random.between(1, 12) * SECOND; // than the session timeout or maxPollInterval, in some cases
        switch (reader == null ? -1 : isGentle ? 0 : random.nextInt(7)) {
            case 0, 1, 2 -> reader.close();
            case 3 -> reader.membership.isDead = true;
            case 4 -> reader.freeze(longer);
            case 5 -> reader.membership.cutOff(longer);
            case 6 -> {
                host.lead(false);
                after(random.logUniform(MILLI, 3 * SECOND), () -> host.lead(true));
            }
            default -> {}
        }
    }

    private void keepRunning(int slot) {
        if (readers[slot] == null || readers[slot].membership.isDead) {
            readers[slot] = switch (kind) {
                case POLL -> new PollingReader(this);
                case LISTEN -> new ListeningReader(this);
                case TRANSFORM -> new TransformingReader(this);
            };
            readers[slot].start();
        }
        after(random.between(100, 4_000) * MILLI, () -> keepRunning(slot));
    }

    private void check() {
        host.committed()
                .forEach((partition, position) ->
                        ledger.checkCommitted(log(position.topicId(), partition).orElseThrow(), position));
        after(100 * MILLI, this::check);
    }
}
