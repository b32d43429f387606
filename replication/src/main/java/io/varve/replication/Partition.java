// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.ProducerView;
import io.varve.replication.producer.Transactions;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.replica.Replica;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The handle of one partition for code outside its loop. No method blocks: each reads published state or posts an event to the loop.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Partition {
    /** A producer expires after this idle time, which is far above any delivery timeout (P41). */
    public static final Duration PRODUCER_EXPIRY = Duration.ofDays(7);

    /** The offset that makes {@link #trim} delete all committed records. */
    public static final long HIGH_WATERMARK = -1;

    private final String name;
    private final PartitionLog log;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;
    // volatile: written by the thread that applies metadata, read by every event loop that checks a batch
    private volatile ReplicaSettings settings;
    private final RetentionHold hold = new RetentionHold();
    private final ReplicaShell shell;
    private final Replica replica; // confined to the partition loop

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
     * Assigns an open log to a loop. The replica is idle until {@link #onMetadata}.
     *
     * @param name the partition's name for messages, such as {@code orders-3}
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

    ReplicaSettings settings() {
        return settings;
    }

    public RetentionHold hold() {
        return hold;
    }

    public LogId id() {
        return log.id();
    }

    /** The topic's {@code max.message.bytes}. */
    public int maxBatchBytes() {
        return settings.maxBatchBytes();
    }

    /** Applies changed topic settings. The durability and the node id must not change. */
    public void configure(ReplicaSettings changed) {
        settings = changed;
        event(() -> shell.configure(changed));
    }

    /**
     * Appends one batch, and takes ownership of the append's chunk reference. The completion is called exactly once. The appends of one
     * thread reach the log in the order of the calls.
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

    /** Appends the batches that a link has copied (X5), and takes ownership of their chunks. Calls of one thread keep their order. */
    public void appendCopy(CopyAppend copy) {
        event(() -> replica.appendCopy(copy, loop.nowNanos(), loop.nowMillis()));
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
        Chunk chunk = Chunk.copyOf(marker.encode(loop.nowMillis()), runtime.allocator());
        replica.appendMarker(
                new Append(chunk, AckLevel.ALL, leaderEpoch, deadlineNanos, completion),
                position,
                loop.nowNanos(),
                loop.nowMillis());
    }

    /**
     * Applies the partition's metadata. Calls must come in the order of the metadata indexes. If this replica is the leader, the future
     * completes when it accepts appends and reads, which may require a replay of the producer state. It completes exceptionally if the
     * replica cannot lead, or if newer metadata arrives first.
     *
     * @param members the node registry at the same metadata index
     */
    public CompletableFuture<Void> onMetadata(PartitionState state, NodeRegistry members) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.post(() -> shell.onMetadata(state, members, done));
        return done;
    }

    /** Applies newer metadata in which the nodes have changed, but this partition has not. */
    public void onMembers(NodeRegistry members) {
        event(() -> replica.onMembers(members, loop.nowNanos()));
    }

    /** Delivers the controller's response to an ISR proposal of this partition. */
    public void onProposalAnswered(InSyncAnswer answer) {
        event(() -> replica.onProposalAnswered(answer, loop.nowNanos()));
    }

    /**
     * Reads continuously from an offset on. The first delivery comes at once, even if there are no records yet.
     *
     * @return the reader; the listener may be called before this returns
     */
    public PartitionReader read(ReadRequest request, ReadListener listener) {
        PartitionReader reader = new PartitionReader(shell.readers(), request, listener);
        loop.post(() -> shell.readers().add(reader));
        return reader;
    }

    /** Looks up the first offset that can be read from either tier. */
    public CompletableFuture<OffsetAnswer> beginning() {
        return ask(shell.readers()::firstOffset);
    }

    /** Looks up the first offset on the leader's disk. */
    public CompletableFuture<OffsetAnswer> localBeginning() {
        return ask(shell.readers()::firstLocalOffset);
    }

    /** Looks up the last offset in the object store, which is -1 if there is none. */
    public CompletableFuture<OffsetAnswer> lastUploaded() {
        return ask(() -> shell.readers().uploadBoundary(true));
    }

    /** Looks up the offset at which the next upload begins, which is -1 for an untiered partition. */
    public CompletableFuture<OffsetAnswer> firstPendingUpload() {
        return ask(() -> shell.readers().uploadBoundary(false));
    }

    /** Looks up the high watermark. */
    public CompletableFuture<OffsetAnswer> end() {
        return end(ReadIsolation.UNCOMMITTED);
    }

    /** Looks up the high watermark, or the last stable offset for a committed reader (T16). */
    public CompletableFuture<OffsetAnswer> end(ReadIsolation isolation) {
        return ask(() -> shell.readers().latestOffset(isolation));
    }

    /** Looks up the first record with this timestamp or a later one below {@link #end(ReadIsolation)}. If there is none, the result is that end, without a timestamp. */
    public CompletableFuture<OffsetAnswer> at(long timestampMillis, ReadIsolation isolation) {
        return search(isolation, search -> search.first(timestampMillis));
    }

    /** Looks up the first record with the highest timestamp below {@link #end(ReadIsolation)}. If there is none, the result is that end, without a timestamp. */
    public CompletableFuture<OffsetAnswer> atNewestTime(ReadIsolation isolation) {
        return search(isolation, TimeSearch::newest);
    }

    private CompletableFuture<OffsetAnswer> search(
            ReadIsolation isolation, Function<TimeSearch, CompletableFuture<OffsetAnswer>> search) {
        return end(isolation)
                .thenComposeAsync(
                        end -> end instanceof OffsetAnswer.Found found
                                ? search.apply(new TimeSearch(name, shell.tiers, loop, runtime.coldReads(), found))
                                : CompletableFuture.completedFuture(end),
                        runtime.coldReads());
    }

    /** Looks up where the records of this leader epoch and of older ones end. The result has the newest of those epochs. */
    public CompletableFuture<OffsetAnswer> endOfEpoch(int leaderEpoch) {
        return ask(() -> shell.readers().endOfEpoch(leaderEpoch));
    }

    /** Finds the given offset with the leader epoch of the record before it, with which a reader can detect a later truncation (P32). */
    public CompletableFuture<OffsetAnswer> epochBefore(long offset) {
        return ask(() -> new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, shell.tiers.epochBefore(offset)));
    }

    /**
     * Deletes the records below {@code offset}, or all committed records if it is {@link #HIGH_WATERMARK} or above the high watermark. Only
     * the leader can trim. The result is the new log start offset, once every electable replica has it on disk (P45).
     */
    public CompletableFuture<OffsetAnswer> trim(long offset) {
        return trimCopy(offset, Append.ANY_EPOCH);
    }

    /** Returns the disk space that {@link #trim} would free on this node. It reads no file. */
    public long bytesFreedByTrim(long offset) {
        long committed = highWatermark();
        return log.sizeBytesBefore(offset == HIGH_WATERMARK ? committed : Math.min(offset, committed));
    }

    /** As {@link #trim}, for a link. It is refused unless the partition is a mirror in this leader epoch (X12), on which {@link #trim} is refused. */
    public CompletableFuture<OffsetAnswer> trimCopy(long offset, int leaderEpoch) {
        CompletableFuture<OffsetAnswer> answer = new CompletableFuture<>();
        loop.post(() -> shell.tiers.admit(() -> shell.trim(offset, leaderEpoch, answer)));
        return answer;
    }

    /** Returns the state of the log, or empty unless this replica is the leader. */
    public CompletableFuture<Optional<LeaderState>> leaderState() {
        return ask(() -> Optional.ofNullable(replica.leader())
                .map(leader -> leader.state(logStartOffset(), replica.lastStableOffset())));
    }

    /**
     * Returns a heap copy of the last batch below the high watermark that has a record or a marker (X11), or empty if the log has none. The batch
     * may begin below the log start offset. The future fails if the log or the object store cannot be read.
     */
    public CompletableFuture<Optional<ByteBuffer>> lastNonEmptyBatch() {
        return ask(replica::highWatermark)
                .thenComposeAsync(end -> LastBatch.below(shell.tiers, end, runtime), runtime.coldReads());
    }

    /**
     * Runs the periodic maintenance. It rolls an old segment, expires the producers that have been idle for a week, and takes a producer
     * snapshot. A leader also applies retention below the high watermark. The result is the first offset on disk.
     */
    public CompletableFuture<Long> maintain(Ages ages) {
        CompletableFuture<Long> start = new CompletableFuture<>();
        loop.post(() -> shell.maintain(ages, PRODUCER_EXPIRY.toMillis(), start));
        return start;
    }

    /**
     * Adds the first producer snapshot above {@code fromOffset} that the log lacks, which replays one interval of it (H19). The result is
     * empty if none is missing, or while the replica does not know its producer state.
     */
    public CompletableFuture<Optional<MissingSnapshots.Added>> addMissingSnapshot(long fromOffset) {
        return ask(() -> shell.addMissingSnapshot(fromOffset)).thenCompose(Function.identity());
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

    /** See {@link PartitionStatus.Positions#logStartOffset}. */
    public long logStartOffset() {
        return shell.tiers.logStartOffset();
    }

    /** Returns the state of both tiers if this replica leads a tiered partition, or waits for the object store to do so (O5). */
    public Optional<TierStatus> tierStatus() {
        return Optional.ofNullable(shell.tiers.leader()).map(LeaderTier::status);
    }

    /** The log end offset as the loop last published it. */
    public long logEndOffset() {
        return shell.publishedLogEndOffset();
    }

    /** The high watermark as the loop last published it. */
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

    /** Returns the transactions that hold back the last stable offset. There are none while the producer state is unknown. */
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

    /** Returns what a compaction pass may rely on, on a leader or a follower (T19). It is empty while the producer state is unknown. */
    public CompletableFuture<Optional<StableLog>> stableLog() {
        return ask(() -> shell.stableLog());
    }

    /** Reports that compaction has removed all aborted records below {@code offset}, so that their ranges can be dropped (T18). */
    public void abortedRecordsRemoved(long offset) {
        loop.post(() -> shell.readers().aborted().recordsRemoved(offset));
    }

    public PartitionArrivals arrivals() {
        return new PartitionArrivals(this, log.arrivals(), replica, this::event);
    }

    public ReplicaRepair repair() {
        return new ReplicaRepair(shell, loop, runtime);
    }

    public PartitionStatus status() {
        ReplicaStatus seen = shell.published();
        return new PartitionStatus(
                seen.role(),
                seen.detail(),
                seen.leaderEpoch(),
                seen.partitionEpoch(),
                new PartitionStatus.Positions(
                        logStartOffset(),
                        highWatermark(),
                        shell.publishedLogEndOffset(),
                        log.flushedEndOffset(),
                        log.sizeBytes(),
                        log.localStartOffset()));
    }

    /** Returns the leader epochs of both tiers, oldest first. */
    public CompletableFuture<List<EpochEntry>> epochs() {
        return ask(shell.tiers::epochs);
    }

    /** Whether this replica may have evicted the producer, which may then continue its sequence (P57). */
    public boolean mayHaveEvicted(long producerId) {
        return shell.producers.mayHaveEvicted(producerId);
    }

    /** Returns the idempotent producers. There are none while the producer state is unknown. */
    public CompletableFuture<List<ProducerView>> producers() {
        return ask(() -> replica.producers().map(ProducerStates::view).orElse(List.of()));
    }

    /** Returns a consistent snapshot of the replica's state, for diagnostics. */
    public CompletableFuture<PartitionView> view() {
        return ask(() -> shell.view(status()));
    }

    /**
     * Closes the replica. It completes pending appends as indeterminate, ends the readers, and takes a producer snapshot. The log stays
     * open, because its storage directory closes or deletes it. Idempotent.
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
