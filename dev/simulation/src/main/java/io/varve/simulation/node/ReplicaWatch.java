// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.queue.state.QueueStates;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReplicaProbe;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.replica.Replica;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.BatchSeen;
import io.varve.simulation.check.LogReading;
import io.varve.simulation.check.WorldEvents;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import io.varve.transaction.machine.TransactionSettings;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tells the checks what the partitions of a process do, and which of them are open. */
final class ReplicaWatch implements ReplicaProbe {
    static final ByteBufAllocator HEAP = new UnpooledByteBufAllocator(false, true);

    private final int node;
    private final DataDirectory directory;
    private final WorldEvents events;
    private final SimHost host;
    private final Map<LogId, HostedReplica> open = new LinkedHashMap<>();
    private final Map<LogId, PartitionLog> closed = new LinkedHashMap<>(); // whose files may go, or be put aside
    private @Nullable BatchSeen staging;
    private boolean over;

    ReplicaWatch(int node, DataDirectory directory, WorldEvents events, SimHost host) {
        this.host = host;
        this.node = node;
        this.directory = directory;
        this.events = events;
    }

    @Nullable
    HostedReplica find(LogId id) {
        return open.get(id);
    }

    /** By age. */
    Collection<HostedReplica> all() {
        return List.copyOf(open.values());
    }

    /** The process has ended: what is given back now says nothing any more. */
    void end() {
        over = true;
    }

    @Override
    public LeaderSettings leaderSettings() {
        return TightLimits.leader();
    }

    @Override
    public void opened(Partition partition, Replica replica) {
        PartitionLog log = directory.find(partition.id()).orElseThrow();
        open.put(partition.id(), new HostedReplica(partition, replica, log));
        if (!over) {
            events.opened(node, partition.id(), log.stagedEndOffset());
        }
    }

    @Override
    public void closed(Partition partition) {
        HostedReplica gone = open.remove(partition.id());
        if (gone != null) {
            closed.put(partition.id(), gone.log());
        }
    }

    @Override
    public void busy() {
        host.countBusy();
    }

    @Override
    public void waitedForCredit() {
        host.countCreditWait();
    }

    /** To be called when something may have been done to the files of what was closed. */
    void lookForRemoved() {
        if (!over && !closed.isEmpty()) {
            closed.entrySet().removeIf(each -> {
                PartitionLog now = directory.find(each.getKey()).orElse(null);
                if (now == null) {
                    events.removed(node, each.getKey());
                } else if (now != each.getValue()) {
                    events.rotted(node, each.getKey(), 0);
                    if (now.writtenEndOffset() > 0) { // H9: it continues with its prefix.
                        tellRecovered(now);
                    }
                }
                return now != each.getValue();
            });
        }
    }

    @Override
    public void turnEnded(Partition partition) {
        if (!over && open.containsKey(partition.id())) {
            events.touched(node, partition.id());
        }
    }

    @Override
    public void staging(LogId id, Chunk chunk) {
        staging = new BatchSeen(
                chunk.baseOffset(), chunk.endOffset(), chunk.leaderEpoch(), BatchId.of(chunk.nioBuffer(), 0));
        HostedReplica replica = open.get(id);
        boolean isQueueState = replica != null && replica.partition().name().startsWith(QueueStates.TOPIC.name());
        events.queues().staged(staging.batchId(), chunk.nioBuffer(), isQueueState);
        if (replica != null) {
            events.mqtt().staged(id, replica.partition().name(), staging.batchId(), chunk.nioBuffer());
        }
        if (events.userLogs().isObserved(id)) {
            events.userLogs().staged(staging.batchId(), chunk.nioBuffer());
        } else if (chunk.isTransactional()) {
            events.transactions().staged(staging.batchId(), chunk.nioBuffer());
        } else if (replica != null && replica.partition().name().startsWith(TransactionSettings.TOPIC.name())) {
            events.transactions().stagedByCoordinator(staging.batchId(), chunk.nioBuffer());
        }
    }

    @Override
    public void staged(LogId id) {
        BatchSeen batch = staging;
        if (!over && batch != null) {
            events.appended(node, id, batch.baseOffset(), batch.endOffset(), batch.leaderEpoch(), batch.batchId());
        }
    }

    @Override
    public void cutting(LogId id, long endOffset) {
        HostedReplica cut = open.get(id);
        if (!over) {
            if (cut != null && endOffset < cut.log().stagedEndOffset()) {
                host.countTruncation();
            }
            events.cutting(node, id, endOffset);
        }
    }

    @Override
    public void cut(LogId id, long endOffset) {
        // The checks count a damaged log as empty until it resumes, even if a write to it fails meanwhile.
        if (!over && directory.find(id).flatMap(PartitionLog::damage).isEmpty()) {
            events.truncated(node, id, endOffset);
        }
    }

    @Override
    public void begunAnew(LogId id, long offset) {
        if (!over) {
            events.begunAnew(node, id, offset);
        }
    }

    @Override
    public void startDecided(LogId id, long offset) {
        if (!over) {
            events.startDecided(node, id, offset);
        }
    }

    @Override
    public void reopened(LogId id) {
        if (!over) {
            directory.find(id).ifPresent(this::tellRecovered);
        }
    }

    void trimAnswered(LogId id, OffsetAnswer answer) {
        if (!over && answer instanceof OffsetAnswer.Found found) {
            events.trimmed(id, found.leaderEpoch(), found.offset());
        }
    }

    /** What each log was found to hold by a new process. */
    void tellAllRecovered() {
        directory.logs().values().forEach(this::tellRecovered);
    }

    private void tellRecovered(PartitionLog log) {
        if (host.damagedEnds.remove(log.id()) || (host.hasRot() && !isReadable(log))) {
            events.rotted(
                    node,
                    log.id(),
                    log.damage().isPresent() ? 0 : log.writtenEndOffset(),
                    LogReading.intactTail(log, HEAP));
            return;
        }
        try {
            events.recovered(node, log.id(), log.logStartOffset(), readAll(log));
        } catch (LogException e) {
            events.recovered(node, log.id(), 0, List.of());
        }
    }

    /** An I/O error that waited for the next read may meet this one, which no node makes: then it looks again. */
    private static List<BatchSeen> readAll(PartitionLog log) throws LogException {
        try {
            return LogReading.written(log, HEAP);
        } catch (LogException e) {
            return LogReading.written(log, HEAP);
        }
    }

    static boolean isReadable(PartitionLog log) {
        try {
            return log.damage().isEmpty() && LogReading.written(log, HEAP) != null;
        } catch (LogException e) {
            return e.kind() != LogException.Kind.DAMAGED;
        }
    }
}
