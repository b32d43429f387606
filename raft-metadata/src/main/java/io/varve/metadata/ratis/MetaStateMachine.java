// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.MetadataMachine;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.record.Sizes;
import io.varve.storage.file.DescriptorShortage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata machine as Ratis drives it. Commands are applied synchronously on its one updater thread, so that every
 * entry of earlier terms is in the image when Ratis says that the leader is ready.
 */
final class MetaStateMachine extends BaseStateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(MetaStateMachine.class);

    private final MetadataMachine machine;
    private final Listeners listeners;
    private final RaftDirectory directory;
    private final MetaSnapshots storage;
    private final LogNames logNames;
    private final AppliedMark appliedMark;
    private volatile boolean hasTruncated; // volatile: set by an append, read by the watchdog
    private boolean isMarkFailing; // Only the watchdog uses it.
    // Only the updater thread uses this, except while it is paused for a snapshot installation.
    private volatile long configurationTerm;
    // Volatile: written by the updater thread, read by the one that decides about snapshots.
    private volatile long snapshotImageIndex;
    // Volatile: set by the closing thread, so that the division's shutdown is not reported as a failure.
    private volatile boolean closing;
    // Volatile: written by the updater thread, read by the progress monitor.
    private volatile @Nullable Thread applying;

    MetaStateMachine(MetadataMachine machine, Listeners listeners, RaftDirectory directory) throws IOException {
        this.machine = machine;
        this.listeners = listeners;
        this.directory = directory;
        this.storage = new MetaSnapshots(directory.snapshots());
        this.logNames = new LogNames(directory.current());
        this.appliedMark = new AppliedMark(directory.current().resolveSibling(""));
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage) throws IOException {
        super.initialize(server, groupId, raftStorage);
        getLifeCycle().startAndTransition(() -> {
            storage.init(raftStorage);
            load();
        });
    }

    @Override
    public MetaSnapshots getStateMachineStorage() {
        return storage;
    }

    /** Called when a complete snapshot has arrived, before Ratis drops the log that it replaces. */
    @Override
    public void pause() {
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            // Ratis has failed after the previous call, and never resumes. A new voter starts from the kept snapshot.
            var failure = new IOException("the previous snapshot from the leader could not be installed");
            listeners.fatal(failure);
            throw new UncheckedIOException(failure);
        }
        try {
            storage.keepReceived();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the leader sends it again
        }
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /** Replaces all state with the installed snapshot. */
    @Override
    public void reinitialize() throws IOException {
        getLifeCycle().startAndTransition(() -> {
            applying = Thread.currentThread();
            try {
                DescriptorShortage.retry(() -> {
                    storage.loadLatestSnapshot();
                    load();
                    return storage;
                });
            } finally {
                applying = null;
            }
        });
    }

    Optional<Thread> applyingThread() {
        return Optional.ofNullable(applying);
    }

    private void load() throws IOException {
        var snapshot = storage.getLatestSnapshot();
        var image = MetadataImage.EMPTY;
        if (snapshot != null) {
            var file = snapshot.getFile();
            if (file.getFileDigest() != null) {
                MD5FileUtil.verifySavedMD5(file.getPath().toFile(), file.getFileDigest());
            }
            image = SnapshotCodec.decode(Files.readAllBytes(file.getPath()));
            setLastAppliedTermIndex(snapshot.getTermIndex());
        }
        snapshotImageIndex = image.index();
        listeners.reset(image);
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        applying = Thread.currentThread();
        try {
            return apply(transaction.getLogEntry());
        } finally {
            applying = null;
        }
    }

    private CompletableFuture<Message> apply(LogEntryProto entry) {
        var context = new ApplyContext(entry.getIndex(), entry.getTerm());
        var bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        var applied = machine.apply(listeners.image(), context, bytes);
        if (applied.fatal().isPresent()) {
            var cause =
                    new IllegalStateException("entry " + context.index() + " of the metadata log cannot be applied: "
                            + applied.fatal().get());
            listeners.fatal(cause);
            // The exception closes the division, so that no later entry is applied.
            throw cause;
        }
        listeners.applied(applied);
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        return CompletableFuture.completedFuture(
                new ReplyMessage(new ApplyReply(context.index(), context.term(), applied.result())));
    }

    /** Runs on the updater thread, so the image matches the last applied index. The log still has whatever a failed snapshot would hold. */
    @Override
    public long takeSnapshot() {
        applying = Thread.currentThread();
        try {
            return writeSnapshot();
        } catch (IOException e) { // Ratis would let the request for the snapshot time out.
            LOG.warn("could not write a metadata snapshot: {}", e.toString());
            return RaftLog.INVALID_LOG_INDEX;
        } finally {
            applying = null;
        }
    }

    private long writeSnapshot() throws IOException {
        TermIndex last = getLastAppliedTermIndex();
        if (last.getIndex() < 0) {
            return last.getIndex();
        }
        var image = listeners.image();
        var file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
        byte[] bytes = SnapshotCodec.encode(image);
        var md5 = MetaSnapshots.write(file, bytes);
        storage.updateLatestSnapshot(
                new SingleFileSnapshotInfo(new FileInfo(file.toPath(), md5), last.getTerm(), last.getIndex()));
        snapshotImageIndex = image.index();
        LOG.info("wrote a metadata snapshot at entry {}: {}", last.getIndex(), Sizes.of(bytes.length));
        return last.getIndex();
    }

    /**
     * Flushes the log's directory before Ratis flushes the log, so that no acknowledged entry depends on a rename that could be lost. This includes
     * a leader's vote for itself, so no entry is committed in a term that could be repeated.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            logNames.force();
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<Void> truncate(long index) {
        hasTruncated = true;
        return CompletableFuture.completedFuture(null);
    }

    /** Explains a division that has closed itself. Ratis ignores a failed truncation, and closes at the next entry without giving a cause. */
    Exception unexplainedStop() {
        return hasTruncated
                ? new IOException("the Raft division has stopped after truncating its log")
                : new IllegalStateException("the Raft division has stopped");
    }

    LogNames logNames() {
        return logNames;
    }

    /** Stores the applied index, so that the next start can distinguish a torn write from corruption. Only one thread may call it. */
    void noteApplied() {
        try {
            appliedMark.note(getLastAppliedTermIndex().getIndex());
            isMarkFailing = false;
        } catch (IOException e) {
            if (!isMarkFailing) {
                LOG.warn("could not store the applied index of the metadata log: {}", e.toString());
            }
            isMarkFailing = true;
        }
    }

    /** Returns the index of the last command in the newest snapshot. */
    long snapshotImageIndex() {
        return snapshotImageIndex;
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        configurationTerm = Math.max(configurationTerm, term);
        try {
            logNames.force(); // This includes the configuration file.
            if (VoterPeers.contains(configuration, directory.voterName())) {
                directory.markStarted();
            }
            if (!VoterPeers.isChanging(configuration)) {
                changeVoters(VoterPeers.set(index, configuration));
            }
        } catch (IOException e) {
            listeners.fatal(e);
        }
    }

    /** Adopts a newer set of voters. Older sets, which a log replay or a snapshot can deliver, are ignored. */
    private void changeVoters(VoterSet next) throws IOException {
        if (!directory.noteVoters(next)) {
            return;
        }
        listeners.voters(next);
        if (!next.contains(directory.voterName()) && !directory.firstStart()) {
            listeners.fatal(noVote());
        }
    }

    static RaftStartException noVote() {
        return new RaftStartException(
                Kind.NO_VOTE,
                "this node is no longer a voter of the metadata quorum",
                "it now follows the metadata without a vote");
    }

    /** Only logs the change, because no entry of the new term is committed yet. */
    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        boolean self = leader.equals(member.getPeerId());
        LOG.info("voter {} is the leader of the metadata quorum{}", leader, self ? " (this node)" : "");
    }

    /** The leader's own configuration entry, of its own term, has just been applied. */
    @Override
    public void notifyLeaderReady() {
        listeners.leaderReady(configurationTerm);
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        listeners.notLeader();
    }

    /** The log never recovers, even if space comes back: only a new voter can. */
    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
        listeners.fatal(cause);
        RatisShutdown.stopCacheEvictor(Thread.currentThread().getThreadGroup()); // A leader closes its log next.
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto roleInfo, boolean allServer) {
        if (!closing) {
            // A division shuts itself down only when an election shows that it is no longer a voter.
            listeners.fatal(allServer ? new IllegalStateException("the Raft division was shut down") : noVote());
        }
    }

    void expectClose() {
        closing = true;
    }
}
