// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static io.varve.node.partition.ReplicaSet.get;
import static io.varve.node.partition.ReplicaSet.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.loop.Ages;
import io.varve.node.partition.ReplicaSet.Node;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.ReadIsolation;
import io.varve.replication.WriteMode;
import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Records that are stamped in seconds age from their arrival, on real logs (K11 to K13). Arrivals have the real time, and checks a chosen one. */
@SuppressWarnings("NullAway.Init") // start() sets the field
class AgingReplicasTest {
    private static final long RETENTION = LogSettings.DEFAULT.retentionMillis();
    private static final long DAY = TimeUnit.DAYS.toMillis(1);
    private static final Path FILE = Path.of("/data/arrivals");

    @TempDir
    Path directory;

    @AutoClose
    private ReplicaSet replicas;

    private final long began = System.currentTimeMillis();

    @Test
    void shouldKeepOldTimestampsForTheRetentionAndNoLonger() throws Exception {
        start(LogSettings.DEFAULT);
        long first = append();
        append();

        assertThat(startAt(began + RETENTION)).isZero();
        assertThat(startAt(first + RETENTION)).isEqualTo(1);
    }

    @Test
    void shouldGiveAReplicaThatCopiesLaterTheAgesOfItsLeader() throws Exception {
        start(LogSettings.DEFAULT);
        Node late = replicas.node(2);
        replicas.disconnect(late);
        long arrived = append();

        replicas.connect(late, Long.MAX_VALUE);
        replicas.awaitReplication();
        replicas.elect(late);

        assertThat(startAt(began + RETENTION)).isZero();
        assertThat(startAt(arrived + RETENTION)).isEqualTo(1);
    }

    @Test
    void shouldKeepTheAgesAcrossARestart() throws Exception {
        start(LogSettings.DEFAULT);
        long arrived = append();

        restartAlone(true, () -> {});

        assertThat(startAt(began + RETENTION)).isZero();
        assertThat(startAt(arrived + RETENTION)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepRecordsWhoseArrivalWasNotStoredOrIsDamaged(boolean isDamaged) throws Exception {
        start(LogSettings.DEFAULT);
        long arrived = append();

        restartAlone(isDamaged, () -> {
            if (isDamaged) {
                replicas.node(1).files.flipBit(FILE, 200);
            }
        });

        assertThat(startAt(arrived + RETENTION)).isZero();
        assertThat(startAt(nextMillis() + RETENTION)).isEqualTo(1);
    }

    @Test
    void shouldAgeTheRecordsOfAnEarlierReleaseByTheirTimestamps() throws Exception {
        start(LogSettings.DEFAULT);
        append();

        restartAlone(true, () -> replicas.node(1).files.newProcess().delete(FILE));
        append();

        assertThat(startAt(began)).isEqualTo(1);
    }

    @Test
    void shouldKeepTheAgesOfASourceOnEveryReplicaOfAMirror() throws Exception { // X29
        start(LogSettings.DEFAULT);
        replicas.elect(replicas.node(1), WriteMode.MIRROR);
        var source = new Arrivals(List.of(new Arrivals.Span(1, began - DAY, Arrivals.ANY_DELAY)));
        replicas.leader().partition.arrivals().adopt(epoch(), source);
        copy();

        replicas.elect(replicas.node(2), WriteMode.WRITABLE);

        assertThat(startAt(began - DAY + RETENTION)).isZero();
        assertThat(startAt(began - DAY + RETENTION + 1)).isEqualTo(1);
    }

    @Test
    void shouldNotApplyAnArrivalToAnOffsetThatALaterEpochWrites() throws Exception {
        start(LogSettings.DEFAULT);
        replicas.elect(replicas.node(1), WriteMode.MIRROR);
        replicas.leader().partition.arrivals().adopt(epoch(), Arrivals.byTimestamps(100, began));
        copy();

        append();

        assertThat(startAt(began + 1)).isEqualTo(1);
    }

    @Test
    void shouldCountTheMinimumCompactionLagFromTheArrival() throws Exception {
        start(LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, DAY, Long.MAX_VALUE, 0)));
        append();
        long arrived = append();
        get(replicas.leader().log.roll());

        assertThat(replicas.leader().log.isCompactionDue(Ages.at(began + DAY - 1), 2))
                .isFalse();
        assertThat(replicas.leader().log.isCompactionDue(Ages.at(arrived + DAY), 2))
                .isTrue();
    }

    @Test
    void shouldEstimateByTheArrivalUnlessTheNextChecksDeleteTheRecords() throws Exception {
        start(LogSettings.DEFAULT);
        long now = append();

        assertThat(firstYoung(now - DAY, now)).isZero();
        assertThat(firstYoung(now - 30, now)).isEqualTo(1);
    }

    private long firstYoung(long millis, long nowMillis) throws Exception {
        var answer = replicas.leader().partition.arrivals().firstYoung(millis, nowMillis, ReadIsolation.UNCOMMITTED);
        return ((OffsetAnswer.Found) get(answer)).offset();
    }

    private void start(LogSettings settings) throws Exception {
        replicas = new ReplicaSet(2, settings, 1 << 20, directory);
    }

    private void restartAlone(boolean isClean, ReplicaSet.Step whileDown) throws Exception {
        Node node = replicas.node(1);
        replicas.disconnect(replicas.node(2));
        replicas.isolate(node);
        replicas.restart(node, isClean, whileDown);
        get(replicas.electUncleanly(node));
        replicas.awaitReplication();
    }

    /** Appends a record in an epoch of its own, and returns a time after the check that has seen it, and before any later one. */
    private long append() throws Exception {
        replicas.elect(replicas.leader(), WriteMode.MIRROR);
        copy();
        replicas.elect(replicas.leader(), WriteMode.WRITABLE);
        startAt(1);
        long after = nextMillis();
        nextMillis();
        return after;
    }

    private void copy() throws Exception {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
        builder.tryAppend(began / 1000, new byte[1], new byte[1], List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, replicas.leader().log.stagedEndOffset(), 0);
        var result = new CompletableFuture<AppendResult>();
        var chunks = List.of(Chunk.copyOf(batch, UnpooledByteBufAllocator.DEFAULT));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        replicas.leader().partition.appendCopy(new CopyAppend(chunks, epoch(), deadline, result::complete));
        assertThat(get(result)).isInstanceOf(AppendResult.Appended.class);
    }

    private int epoch() throws Exception {
        return get(replicas.leader().partition.leaderState()).orElseThrow().leaderEpoch();
    }

    private long startAt(long millis) throws Exception {
        return get(replicas.leader().partition.maintain(Ages.at(millis)));
    }

    private static long nextMillis() {
        long now = System.currentTimeMillis();
        until(() -> System.currentTimeMillis() > now);
        return now + 1;
    }
}
