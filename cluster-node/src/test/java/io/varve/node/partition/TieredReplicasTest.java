// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static io.varve.node.partition.ReplicaSet.get;
import static io.varve.node.partition.ReplicaSet.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.fixture.TestRemoteLogs.Remote;
import io.varve.loop.Ages;
import io.varve.node.partition.ReplicaSet.Node;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.replication.RemoteLog;
import io.varve.replication.Role;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas of a tiered partition. Node 3 has left with two records of epoch 2, and the others have two more of epoch 2 and four of epoch 3. */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class TieredReplicasTest {
    @AutoClose
    private ReplicaSet replicas;

    private Node away;
    private Remote remote;
    private int sequence;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        replicas = new ReplicaSet(3, LogSettings.DEFAULT, 1 << 20, directory);
        for (Node node : replicas.inSync()) {
            node.partition.configure(TestReplicas.settings(node.id).withTiering(TestRemoteLogs.SETTINGS));
        }
        replicas.elect(replicas.node(1));
        remote = replicas.remote.of(leader());
        away = replicas.node(3);
        append(2);
        replicas.disconnect(away);
        append(2);
        replicas.elect(replicas.node(1));
        append(4);
    }

    @Test
    void shouldCopyOnlyTheLocalTailAndStillServeTheWholeLog() throws Exception { // O11
        replicas.remote.offload(leader(), 6);
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();
        assertThat(away.log.epochChain()).containsExactly(new EpochEntry(3, 6));
        assertThat(away.partition.logStartOffset()).as("O9").isZero();

        replicas.elect(away);

        assertThat(remote.reconciled).as("a clean election waits for nothing").isNull();
        assertThat(get(leader().endOfEpoch(2))).isEqualTo(new OffsetAnswer.Found(4, -1, 2));
        assertThat(read(leader(), 3, 2)).isEqualTo("records up to 6");
        assertThat(read(leader(), 5, 3)).isEqualTo("records up to 6");
        assertThat(read(leader(), 5, 2)).isEqualTo("truncated to 4");
        remote.isKnown = false;
        assertThat(read(leader(), 6, 3)).as("O9").isEqualTo("LEADER_NOT_AVAILABLE");
        assertThat(read(leader(), 7, 3)).isEqualTo("records up to 8");
    }

    @Test
    void shouldLetAFollowerDeleteOnlyWhatItsLeaderHasDeleted() throws Exception { // O6
        Node follower = replicas.node(2);
        assertThat(get(follower.partition.maintain(Ages.at(Long.MAX_VALUE / 2))))
                .isZero();

        replicas.remote.offload(leader(), 6);
        append(1);

        until(() -> follower.log.logStartOffset() == 6);
        assertThat(read(follower.partition, 2, 2)).as("P55").isEqualTo("NOT_LEADER_OR_FOLLOWER");
        assertThat(read(follower.partition, 7, 3)).isEqualTo("records up to 9");
    }

    @Test
    void shouldResetAnUncleanLeaderAndItsFollowersToTheRemoteEnd() throws Exception { // O5
        remote.upload(6);
        CompletableFuture<Void> leads = replicas.electUncleanly(away);
        CompletableFuture<Long> claim = claim();
        assertThat(away.partition.status().state()).isEqualTo(Role.STARTING);
        assertThat(((AppendResult.Rejected) get(send())).message()).contains("must reach the object store");

        claim.complete(6L);
        get(leads);
        replicas.awaitReplication();

        assertThat(leader().status().isHealthy()).isTrue();
        assertThat(get(leader().producers())).isEmpty();
        assertThat(read(leader(), 2, 2)).isEqualTo("records up to 3");
        assertThat(read(leader(), 8, 3)).as("P32").isEqualTo("truncated to 6");
        sequence = 0;
        append(1);
        for (int id = 1; id <= 3; id++) {
            assertThat(replicas.node(id).log.logStartOffset()).isEqualTo(6);
            assertThat(replicas.node(id).log.epochChain()).containsExactly(new EpochEntry(4, 6));
        }
        replicas.elect(replicas.node(2));
        assertThat(remote.reconciled).as("it has a record of the unclean epoch").isNull();
    }

    @Test
    void shouldStoreNoRetryTwiceAfterAReset() throws Exception { // O5
        remote.upload(5);
        remote.producers = get(remote.local().producersAt(5, 1000));
        CompletableFuture<Void> leads = replicas.electUncleanly(away);
        claim().complete(5L);
        get(leads);
        replicas.awaitReplication();

        sequence = 0;
        get(send());
        assertThat(away.log.stagedEndOffset()).isEqualTo(5);
        sequence = 5;
        append(1);
        assertThat(replicas.node(2).log.producerSnapshot(5)).isPresent();
    }

    @Test
    void shouldDeleteUploadedRecordsLocallyAlthoughTheirTimestampsAreInTheFuture() throws Exception { // O6
        remote.upload(6);
        remote.uploadedAtMillis = 10;

        assertThat(get(leader().maintain(Ages.at(10)))).isZero();
        assertThat(get(leader().maintain(Ages.at(20)))).isEqualTo(6);
    }

    @Test
    void shouldDelayTrimsAndCompactionWhilePinned() throws Exception { // O28
        remote.local().pin(60_000);
        append(1);
        var trim = leader().trim(2);

        assertThat(get(leader().stableLog()).orElseThrow().lastStableOffset()).isEqualTo(8);
        assertThat(remote.logStart).isZero();
        remote.local().pin(0);
        get(trim);
        assertThat(remote.logStart).isEqualTo(2);
        assertThat(get(leader().stableLog()).orElseThrow().lastStableOffset()).isEqualTo(9);
    }

    @Test
    void shouldKeepTheLogOfAnUncleanLeaderThatHasAllUploadedRecords() throws Exception { // O5
        remote.upload(2);
        CompletableFuture<Void> leads = replicas.electUncleanly(away);

        claim().complete(RemoteLog.NO_RESET);
        get(leads);

        assertThat(away.log.logStartOffset()).isZero();
        assertThat(get(leader().producers())).hasSize(1);
    }

    @Test
    void shouldFollowAtOnceAndIgnoreTheClaimOfAnEpochThatHasEnded() throws Exception { // O5
        var unused = replicas.electUncleanly(away);
        CompletableFuture<Long> stale = claim();
        CompletableFuture<Void> leads = replicas.electUncleanly(replicas.node(2));
        until(() -> away.partition.status().state() == Role.FOLLOWING && remote.reconciled != stale);

        stale.complete(6L);
        claim().complete(RemoteLog.NO_RESET);
        get(leads);
        replicas.awaitReplication();

        assertThat(away.log.logStartOffset()).isZero();
        assertThat(remote.openLogs).hasValue(1);
    }

    private CompletableFuture<Long> claim() {
        until(() -> remote.reconciled != null && leader().status().state() == Role.STARTING);
        return Objects.requireNonNull(remote.reconciled);
    }

    private Partition leader() {
        return replicas.leader().partition;
    }

    private void append(int batches) throws Exception {
        for (int i = 0; i < batches; i++) {
            assertThat(get(send())).isInstanceOf(AppendResult.Appended.class);
        }
        replicas.awaitReplication();
    }

    private CompletableFuture<AppendResult> send() {
        ByteBuffer batch = ByteBuffer.wrap(TestBatch.idempotent(7, (short) 0, sequence++, 1, 10));
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        leader().append(new Append(
                Chunk.copyOf(batch, UnpooledByteBufAllocator.DEFAULT),
                AckLevel.ALL,
                Append.ANY_EPOCH,
                System.nanoTime() + TimeUnit.MINUTES.toNanos(1),
                result::complete));
        return result;
    }

    /** Describes the first event of a reader. */
    private static String read(Partition partition, long offset, int lastReadEpoch) throws Exception {
        CompletableFuture<String> first = new CompletableFuture<>();
        ReadRequest request = new ReadRequest(offset, lastReadEpoch, Append.ANY_EPOCH, 1 << 20, 1 << 20);
        PartitionReader reader = partition.read(request.allowingFollower(), new ReadListener() {
            @Override
            public void onDelivery(Delivery delivery) {
                delivery.batches().release();
                first.complete("records up to " + delivery.nextOffset());
            }

            @Override
            public void onTruncated(long endOffset, int previousEpoch, String message) {
                first.complete("truncated to " + endOffset);
            }

            @Override
            public void onEnd(RejectReason reason, String message) {
                first.complete(reason.name());
            }
        });
        return get(first.whenComplete((event, failure) -> reader.close()));
    }
}
