// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static io.varve.node.partition.TransactionHistory.PLAIN;
import static io.varve.node.partition.TransactionHistory.latest;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.partition.CommittedConsumer.Entry;
import io.varve.node.partition.ReplicaSet.Node;
import io.varve.record.BatchHeader;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction and replication of transactions together (T19, T20, I33, I36). {@code -Dseeds=N} runs more seeds. */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class CompactedReplicasTest {
    private static final long RETENTION_MILLIS = 1000;
    private static final int CACHED = 1 << 20;
    private static final int RANDOM_PRODUCERS = 4;
    private static final long COMMITTING = 11;
    private static final long ABORTING = 12;
    private static final long OPEN = 13;

    @TempDir
    Path directory;

    private Random random;

    @AutoClose
    private ReplicaSet replicas;

    private TransactionHistory history;
    private long nowMillis = 5000;

    static LongStream seeds() {
        long first = Long.getLong("seed", 1);
        return LongStream.range(first, first + Long.getLong("seeds", 5));
    }

    @Tag("slow")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldReadTheSameFromAReplicaThatMissedMarkersWhichWereThenRemoved(long seed) throws Exception {
        random = new Random(new Random(seed).nextLong());
        // A full tail cache still has the removed markers, and a removed tombstone resets the follower too. Most seeds
        // have neither, so that they depend on the horizon of the markers.
        start(3, seed % 5 == 0 ? CACHED : random.nextInt(2) * 512);
        boolean hasTombstones = seed % 4 == 0;
        runTraffic(hasTombstones);
        history.send(COMMITTING, "replaced=committed", "deleted=committed");
        history.send(ABORTING, "k0=aborted", "other=aborted");
        replicas.awaitReplication();
        Node away = replicas.node((replicas.leader().id + random.nextInt(2)) % 3 + 1);
        replicas.disconnect(away);

        List<Long> missed = List.of(history.end(COMMITTING, true), history.end(ABORTING, false));
        history.send(PLAIN, "replaced=later", hasTombstones ? "deleted" : "deleted=later");
        // The next markers have the opposite outcomes, so a replica that takes them for the missed ones is wrong.
        history.send(COMMITTING, "replaced=aborted");
        history.end(COMMITTING, false);
        history.send(ABORTING, "next=committed");
        history.end(ABORTING, true);
        runTraffic(hasTombstones);
        endRandomTransactions();
        compactFully();
        for (Node node : replicas.inSync()) {
            assertThat(markerOffsets(node)).as("node %d", node.id).doesNotContainAnyElementsOf(missed);
        }
        assertThat(away.log.writtenEndOffset()).isEqualTo(missed.get(0));
        history.send(OPEN, "k1=open");
        runTraffic(hasTombstones);

        if (random.nextInt(3) > 0) {
            replicas.restart(away, random.nextBoolean());
        }
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();
        checkEveryReplica();

        history.end(OPEN, random.nextBoolean());
        endRandomTransactions();
        checkEveryReplica();
        compactFully();
        for (int id = 1; id <= 3; id++) {
            replicas.elect(replicas.node(id));
            assertThat(read(0)).as("node %d", id).isEqualTo(latest(history.visible()));
        }
    }

    /** A marker can outlast later ones, so its removal may find the horizon above it already. */
    @Test
    void shouldRestartACopyThatStalledBeforeAMarkerBelowTheHorizon() throws Exception {
        random = new Random(1);
        start(2, 0);
        Node away = replicas.node(2);
        replicas.disconnect(away);
        history.send(COMMITTING, "replaced=committed");
        long marker = history.end(COMMITTING, true);
        for (int i = 0; i < 2; i++) {
            history.send(ABORTING, "other=aborted");
            history.end(ABORTING, false);
        }
        compactFully();
        assertThat(replicas.leader().log.tombstoneHorizon()).isGreaterThan(marker + 1);
        replicas.connect(away, marker);
        ReplicaSet.until(() -> away.log.flushedEndOffset() == marker);
        replicas.disconnect(away);

        history.send(COMMITTING, "replaced=later");
        history.end(COMMITTING, true);
        compactFully();
        assertThat(markerOffsets(replicas.leader())).doesNotContain(marker);
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();

        replicas.elect(away);
        assertThat(read(0)).as("no record is left without its marker").isEqualTo(latest(history.visible()));
    }

    @Test
    void shouldKeepTombstonesAndMarkersUntilACopyThatMakesProgressHasPassedThem() throws Exception {
        random = new Random(1);
        start(2, 0);
        Node away = replicas.node(2);
        replicas.disconnect(away);
        history.send(PLAIN, "deleted=old");
        history.send(PLAIN, "kept=old");
        history.send(PLAIN, "deleted");
        history.send(ABORTING, "other=aborted");
        long marker = history.end(ABORTING, false);
        history.send(ABORTING, "other=committed");
        history.end(ABORTING, true);
        replicas.connect(away, 1);
        Node leader = replicas.leader();
        ReplicaSet.until(() -> leader.partition.stableLog().join().orElseThrow().horizonMax() == 1);

        for (int pass = 0; pass < 3; pass++) {
            nowMillis += RETENTION_MILLIS;
            leader.compact(nowMillis);
        }
        assertThat(leader.log.compactedEndOffset()).isGreaterThan(marker);
        assertThat(leader.log.tombstoneHorizon()).isZero();

        replicas.disconnect(away); // A follower that has stopped holds nothing back.
        leader.compact(nowMillis);
        assertThat(leader.log.tombstoneHorizon()).isGreaterThan(marker);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotServeAbortedRecordsFromTheTailCacheAfterCompactionRemovedThem(boolean isReplayed) throws Exception {
        random = new Random(1);
        start(2, CACHED);
        history.send(PLAIN, "k=committed");
        history.send(ABORTING, "k=aborted");
        history.end(ABORTING, false);
        replicas.awaitReplication();
        Node node = replicas.node(1);
        node.compact(nowMillis);
        if (isReplayed) { // A truncation replaces the ranges in memory with those of the compacted files.
            replicas.isolate(node);
            history.sendUncommitted();
            replicas.elect(replicas.node(2));
            replicas.connect(node, Long.MAX_VALUE);
            replicas.awaitReplication();
            replicas.elect(node);
        } else { // The second pass drops the ranges.
            history.send(PLAIN, "other=committed");
            replicas.awaitReplication();
            node.compact(nowMillis + RETENTION_MILLIS);
        }

        assertThat(read(0)).isEqualTo(history.visible());
    }

    private void start(int count, int tailCacheBytes) throws Exception {
        LogSettings settings = LogSettings.DEFAULT
                .withSegmentSizeBytes(1000 + random.nextInt(4000))
                .withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, RETENTION_MILLIS));
        replicas = new ReplicaSet(count, settings, tailCacheBytes, directory);
        history = new TransactionHistory(replicas);
    }

    /** Interleaves transactions, plain records, elections, and passes on single replicas. It may leave transactions open. */
    private void runTraffic(boolean hasTombstones) throws Exception {
        for (int steps = random.nextInt(50); steps > 0; steps--) {
            int choice = random.nextInt(30);
            long producerId = 1 + random.nextInt(RANDOM_PRODUCERS);
            List<Node> inSync = replicas.inSync();
            if (choice < 16) {
                String[] records = new String[1 + random.nextInt(3)];
                for (int i = 0; i < records.length; i++) {
                    boolean deletes = hasTombstones && random.nextInt(5) == 0;
                    records[i] = "k" + random.nextInt(8) + (deletes ? "" : "=" + random.nextInt(1000));
                }
                history.send(choice < 3 ? PLAIN : producerId, records);
            } else if (choice < 26) {
                history.end(producerId, random.nextBoolean());
            } else if (choice < 29) {
                nowMillis += random.nextInt(2) * RETENTION_MILLIS;
                inSync.get(random.nextInt(inSync.size())).compact(nowMillis);
            } else {
                replicas.elect(inSync.get(random.nextInt(inSync.size())));
            }
        }
    }

    private void endRandomTransactions() throws Exception {
        for (long producerId = 1; producerId <= RANDOM_PRODUCERS; producerId++) {
            history.end(producerId, random.nextBoolean());
        }
    }

    /** One pass removes records, and the next one removes their markers and the tombstones. */
    private void compactFully() throws Exception {
        replicas.awaitReplication();
        for (int pass = 0; pass < 2; pass++) {
            nowMillis += RETENTION_MILLIS;
            for (Node node : replicas.inSync()) {
                node.compact(nowMillis);
            }
        }
    }

    /** The replicas have compacted to different offsets, so each may have other replaced records. */
    private void checkEveryReplica() throws Exception {
        List<Integer> order = new ArrayList<>(List.of(1, 2, 3));
        Collections.shuffle(order, random);
        List<Entry> visible = history.visible();
        for (int id : order) {
            replicas.elect(replicas.node(id));
            assertThat(CommittedConsumer.lastStableOffset(replicas.leader().partition))
                    .as("last stable offset of node %d", id)
                    .isEqualTo(history.lastStableOffset());
            List<Entry> all = read(0);
            assertThat(all).as("node %d", id).isSubsetOf(visible).doesNotHaveDuplicates();
            assertThat(latest(all)).as("node %d", id).isEqualTo(latest(visible));
            long from = random.nextLong(history.lastStableOffset());
            List<Entry> rest = read(from);
            assertThat(rest).as("node %d from offset %d", id, from).isSubsetOf(visible);
            assertThat(latest(rest))
                    .as("node %d from offset %d", id, from)
                    .isEqualTo(latest(visible).stream()
                            .filter(entry -> entry.offset() >= from)
                            .toList());
        }
    }

    private List<Entry> read(long fromOffset) throws Exception {
        return CommittedConsumer.read(replicas.leader().partition, fromOffset, 1 << random.nextInt(14));
    }

    private static List<Long> markerOffsets(Node node) throws Exception {
        List<Long> offsets = new ArrayList<>();
        node.log.replayBatches(0, (batch, at) -> {
            if (BatchHeader.isControl(batch, at)) {
                offsets.add(BatchHeader.baseOffset(batch, at));
            }
        });
        return offsets;
    }
}
