// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.ProducerView;
import io.varve.replication.producer.Transactions;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.replica.Replica;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import io.varve.storage.TimestampOffset;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One partition on this node, for everybody outside of its loop: every method posts to the loop and returns at once.
 *
 * <p>*Thread-safe.*
 */
public final class Partition {
    /** A producer that was silent for longer is forgotten; far above any delivery timeout (P41). */
    static final Duration PRODUCER_EXPIRY = Duration.ofDays(7);

    /** The end of the committed records, as a position to {@link #trim} to. */
    public static final long HIGH_WATERMARK = -1;

    private final String name;
    private final PartitionLog log;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;
    // volatile: set by whoever applies metadata, read by every event loop that checks a batch
    private volatile ReplicaSettings settings;
    private final ReplicaShell shell;
    private final Replica replica; // to be touched on the loop only

    private Partition(String name, ReplicaSettings settings, PartitionLog log, PartitionRuntime runtime) {
        this.name = name;
        this.settings = settings;
        this.log = log;
        this.runtime = runtime;
        this.loop = runtime.loops().next();
        this.shell = new ReplicaShell(this, settings, log, loop, runtime);
        this.replica = shell.replica;
    }

    /**
     * Puts an open log on a loop. It is idle until {@link #onMetadata}.
     *
     * @param name as people know it, {@code orders-3}
     */
    public static Partition open(String name, ReplicaSettings settings, PartitionLog log, PartitionRuntime runtime) {
        Partition partition = new Partition(name, settings, log, runtime);
        log.attach(new LogMailbox(partition.loop, partition.shell));
        partition.loop.post(partition.shell::open);
        return partition;
    }

    public String name() {
        return name;
    }

    PartitionLoop loop() {
        return loop;
    }

    ReplicaShell shell() {
        return shell;
    }

    public LogId id() {
        return log.id();
    }

    /** The topic's {@code max.message.bytes}. */
    public int maxBatchBytes() {
        return settings.maxBatchBytes();
    }

    public ReplicaSettings settings() {
        return settings;
    }

    /** The topic's settings changed. Durability and node cannot. */
    public void configure(ReplicaSettings changed) {
        settings = changed;
        event(() -> replica.configure(changed));
    }

    /**
     * Appends one batch; takes over the append's reference of its chunk. The completion is called exactly once. Appends posted by one thread reach the
     * log in that order.
     */
    public void append(Append append) {
        boolean taken = loop.offer(() -> {
            replica.append(append, loop.nowNanos(), loop.nowMillis());
            loop.touched(shell);
        });
        if (!taken) {
            append.reject(
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    "partition " + name + ": the queue of its partition loop is full");
        }
    }

    /**
     * Appends the batches of one write of a coordinator, in order and with nothing between them: either all are staged or all are rejected (T21).
     * They have no sequences, and the same acks, leader epoch and deadline.
     */
    public void appendAll(List<Append> appends) {
        if (!appends.isEmpty()) { // A coordinator has few writes in flight, so they need no bound here.
            event(() -> replica.appendAll(appends, loop.nowNanos(), loop.nowMillis()));
        }
    }

    /** Appends an abort marker for an operator (T14). It is rejected with INVALID_TXN_STATE or INVALID_PRODUCER_EPOCH unless that transaction is open. */
    public void abortOpenTransaction(
            long producerId, short producerEpoch, long deadlineNanos, AppendCompletion completion) {
        event(() -> {
            int coordinatorEpoch = replica.producers()
                    .map(states -> states.coordinatorEpoch(producerId))
                    .orElse(-1);
            TransactionMarker marker = new TransactionMarker(producerId, producerEpoch, false, coordinatorEpoch);
            stageMarker(marker, null, Append.ANY_EPOCH, deadlineNanos, completion);
        });
    }

    /**
     * Appends a marker with acks=all (T12). An obsolete one is rejected with TRANSACTION_COORDINATOR_FENCED or INVALID_PRODUCER_EPOCH.
     *
     * @param position of the coordinator's decision
     */
    public void appendMarker(
            TransactionMarker marker,
            CoordinatorPosition position,
            int leaderEpoch,
            long deadlineNanos,
            AppendCompletion completion) {
        event(() -> stageMarker(marker, position, leaderEpoch, deadlineNanos, completion));
    }

    private void stageMarker(
            TransactionMarker marker,
            @Nullable CoordinatorPosition position,
            int leaderEpoch,
            long deadlineNanos,
            AppendCompletion completion) {
        ByteBuffer batch = marker.encode(loop.nowMillis());
        Chunk chunk = Chunk.of(runtime.allocator()
                .directBuffer(batch.remaining(), batch.remaining())
                .writeBytes(batch));
        replica.appendMarker(
                new Append(chunk, AckLevel.ALL, leaderEpoch, deadlineNanos, completion),
                position,
                loop.nowNanos(),
                loop.nowMillis());
    }

    /**
     * What the metadata says, in the order of its indices. Completes when the replica has taken it up: if it is to lead, when appends and reads are taken;
     * before that, the producers are replayed from the log if they are not known. Completes exceptionally when it cannot lead, or when something newer came
     * before it did.
     *
     * @param members of the same index
     */
    public CompletableFuture<Void> onMetadata(PartitionState state, NodeRegistry members) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.post(() -> shell.onMetadata(state, members, done));
        return done;
    }

    /** The metadata moved on, without a change of this partition but with one of the nodes. */
    public void onMembers(NodeRegistry members) {
        event(() -> replica.onMembers(members, loop.nowNanos()));
    }

    /** What the controller said to a proposal of this partition. */
    public void onProposalAnswered(InSyncAnswer answer) {
        event(() -> replica.onProposalAnswered(answer, loop.nowNanos()));
    }

    /**
     * Reads from an offset on, for ever. One answer comes at once, also when there is nothing to read yet.
     *
     * @return the reader; the listener may be called before this returns
     */
    public PartitionReader read(ReadRequest request, ReadListener listener) {
        PartitionReader reader = new PartitionReader(shell.readers(), request, listener);
        loop.post(() -> shell.readers().add(reader));
        return reader;
    }

    /** The first offset that exists. */
    public CompletableFuture<OffsetAnswer> beginning() {
        return ask(shell.readers()::firstOffset);
    }

    /** The end of the committed records. */
    public CompletableFuture<OffsetAnswer> end() {
        return end(ReadIsolation.UNCOMMITTED);
    }

    /** The high watermark, or for a committed reader the last stable offset (T16). */
    public CompletableFuture<OffsetAnswer> end(ReadIsolation isolation) {
        return ask(() -> shell.readers().latestOffset(isolation));
    }

    /** The first committed record with this timestamp or a later one; the end, without a timestamp, when there is none. */
    public CompletableFuture<OffsetAnswer> at(long timestampMillis) {
        return at(timestampMillis, ReadIsolation.UNCOMMITTED);
    }

    /** As {@link #at(long)}, among the records below {@link #end(ReadIsolation)}. */
    public CompletableFuture<OffsetAnswer> at(long timestampMillis, ReadIsolation isolation) {
        return end(isolation)
                .thenApplyAsync(
                        end -> end instanceof OffsetAnswer.Found found ? lookUp(timestampMillis, found) : end,
                        runtime.coldReads());
    }

    /** The committed record with the newest timestamp, the first of several; the end, without a timestamp, when there is none. */
    public CompletableFuture<OffsetAnswer> atNewestTime() {
        return atNewestTime(ReadIsolation.UNCOMMITTED);
    }

    /** As {@link #atNewestTime()}, among the records below {@link #end(ReadIsolation)}. */
    public CompletableFuture<OffsetAnswer> atNewestTime(ReadIsolation isolation) {
        return end(isolation)
                .thenApplyAsync(
                        end -> end instanceof OffsetAnswer.Found found ? newest(found) : end, runtime.coldReads());
    }

    /** By halves: the log finds the first record that is as new as a time, or none. */
    private OffsetAnswer newest(OffsetAnswer.Found end) {
        OffsetAnswer newest = end;
        long from = 0;
        long to = Long.MAX_VALUE;
        while (from <= to) {
            long middle = from + (to - from) / 2;
            OffsetAnswer answer = lookUp(middle, end);
            if (!(answer instanceof OffsetAnswer.Found found)) {
                return answer;
            }
            if (found.timestampMillis() == OffsetAnswer.NO_TIMESTAMP) {
                to = middle - 1;
            } else {
                newest = found;
                from = found.timestampMillis() + 1;
            }
        }
        return newest;
    }

    private OffsetAnswer lookUp(long timestampMillis, OffsetAnswer.Found end) {
        try {
            Optional<TimestampOffset> found = log.offsetForTimestamp(timestampMillis, end.offset());
            if (found.isEmpty()) {
                return end;
            }
            TimestampOffset record = found.get();
            return new OffsetAnswer.Found(record.offset(), record.timestampMillis(), record.leaderEpoch());
        } catch (LogException e) {
            return new OffsetAnswer.Refused(
                    RejectReason.KAFKA_STORAGE_ERROR, "partition " + name + ": " + e.getMessage());
        }
    }

    /**
     * Drops the records below {@code offset}, or all that are committed if it is {@link #HIGH_WATERMARK} or lies above them. Only the leader does. Answered
     * with the log's start once every replica that may be elected has it on disk (P45).
     */
    public CompletableFuture<OffsetAnswer> trim(long offset) {
        CompletableFuture<OffsetAnswer> answer = new CompletableFuture<>();
        loop.post(() -> shell.trim(offset, answer));
        return answer;
    }

    /**
     * What the node does from time to time: rolls an old segment, forgets producers that were silent for a week and keeps a snapshot of the others; and
     * if it leads, drops what retention says below the high watermark. Completes with the log's start.
     *
     * @param nowMillis by a {@link io.varve.storage.RetentionClock}
     */
    public CompletableFuture<Long> maintain(long nowMillis) {
        CompletableFuture<Long> start = new CompletableFuture<>();
        loop.post(() -> shell.upkeep().maintain(nowMillis, PRODUCER_EXPIRY.toMillis(), start));
        return start;
    }

    /** Whether the replica leads in this epoch, and its published high watermark is the end of the committed records (P17, I12). */
    public boolean knowsEnd(int leaderEpoch) {
        return leaderEpoch > 0 && shell.publishedEpochOfKnownEnd() == leaderEpoch;
    }

    /** Runs a task on the loop, when the published offsets include every append whose result has been reported. */
    public void whenPublished(Runnable task) {
        loop.post(() -> {
            shell.publish();
            task.run();
        });
    }

    public long logStartOffset() {
        return log.logStartOffset();
    }

    /** The log end offset as the loop last published it. */
    public long logEndOffset() {
        return shell.publishedLogEndOffset();
    }

    /** End of the committed records as the loop last published it. */
    public long highWatermark() {
        return shell.publishedHighWatermark();
    }

    /** The last stable offset as the loop last published it (T15). */
    public long lastStableOffset() {
        return shell.publishedLastStableOffset();
    }

    /** When the oldest transaction without a committed marker began, in milliseconds since 1970, as the loop last published it; -1 if there is none. */
    public long oldestTransactionMillis() {
        return shell.publishedOldestTransactionMillis();
    }

    /** The transactions that hold back the last stable offset; none while the producer state is unknown. Asks its loop. */
    public CompletableFuture<OpenTransactions> openTransactions() {
        return ask(() -> {
            Transactions transactions = replica.transactions();
            long highWatermark = replica.highWatermark();
            return new OpenTransactions(
                    transactions == null ? List.of() : transactions.undecided(highWatermark),
                    replica.lastStableOffset(),
                    highWatermark);
        });
    }

    /** What a compaction pass may rely on, on a leader or a follower (T19). It is empty while the replica cannot tell. Asks its loop. */
    public CompletableFuture<Optional<StableLog>> stableLog() {
        return ask(() ->
                replica.producers().map(states -> new StableLog(replica.lastStableOffset(), states.producerIds())));
    }

    /** Reports that compaction has removed all aborted records below {@code offset}, so that their ranges can be dropped (T18). */
    public void abortedRecordsRemoved(long offset) {
        loop.post(() -> shell.readers().aborted().recordsRemoved(offset));
    }

    public PartitionStatus status() {
        ReplicaShell.Published seen = shell.published();
        return new PartitionStatus(
                seen.state(),
                seen.detail(),
                seen.leaderEpoch(),
                seen.partitionEpoch(),
                new PartitionStatus.Positions(
                        log.logStartOffset(),
                        highWatermark(),
                        shell.publishedLogEndOffset(),
                        log.flushedEndOffset(),
                        log.sizeBytes()));
    }

    /** The leader epochs of its log, oldest first: asks its loop. */
    public CompletableFuture<List<EpochEntry>> epochs() {
        CompletableFuture<List<EpochEntry>> answer = new CompletableFuture<>();
        loop.post(() -> answer.complete(log.epochChain()));
        return answer;
    }

    /** Whether this replica may have evicted the producer, which may then continue its sequence (P57). */
    public boolean mayHaveEvicted(long producerId) {
        return shell.producers.mayHaveEvicted(producerId);
    }

    /** The idempotent producers, of this moment; none while nobody knows them. Asks its loop. */
    public CompletableFuture<List<ProducerView>> producers() {
        CompletableFuture<List<ProducerView>> answer = new CompletableFuture<>();
        loop.post(() ->
                answer.complete(replica.producers().map(ProducerStates::view).orElse(List.of())));
        return answer;
    }

    /** Everything that the replica knows, of one moment: asks its loop. */
    public CompletableFuture<PartitionView> view() {
        CompletableFuture<PartitionView> answer = new CompletableFuture<>();
        loop.post(() -> answer.complete(shell.view(status())));
        return answer;
    }

    /**
     * Takes nothing more. What waits is answered INDETERMINATE, readers end, the producers are kept; then it completes. The log stays open: its
     * directory closes or deletes it. Idempotent.
     */
    public CompletableFuture<Void> close(String why) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.post(() -> shell.close(why, done));
        return done;
    }

    private void event(Runnable event) {
        loop.post(() -> {
            event.run();
            loop.touched(shell);
        });
    }

    private <T> CompletableFuture<T> ask(Supplier<T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        loop.post(() -> answer.complete(question.get()));
        return answer;
    }

    @Override
    public String toString() {
        return "partition " + name;
    }
}
