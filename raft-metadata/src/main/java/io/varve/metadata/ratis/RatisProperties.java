// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * The configuration of Ratis. The metadata is small, so segments, caches and buffers are far below the defaults. The timeouts yield a new leader
 * within a second.
 */
final class RatisProperties {

    /** The largest entry: a little more than the largest command. */
    static final int MAX_ENTRY_BYTES = 1 << 20;

    /** The maximum number of entries that are written but not yet flushed. */
    static final int UNFLUSHED_ENTRIES_MAX = 128;

    /** The open segment is never evicted or purged, and takes about nine times its size on the heap (ADR 26). */
    private static final SizeInBytes SEGMENT_SIZE = SizeInBytes.valueOf("128KB");

    private static final int THREADS = 8;

    private RatisProperties() {}

    /** @param sole whether it is known to be the only voter */
    static RaftProperties of(RaftSettings settings, boolean sole) {
        var p = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(p, List.of(settings.directory().toFile()));
        RaftServerConfigKeys.setStorageFreeSpaceMin(
                p, SizeInBytes.valueOf(settings.tuning().freeSpaceMinBytes()));
        elections(p, settings, sole);
        log(p);
        snapshots(p, settings.tuning());
        rpc(p, settings);
        return p;
    }

    private static void elections(RaftProperties p, RaftSettings settings, boolean sole) {
        var tuning = settings.tuning();
        Rpc.setTimeoutMin(p, millis(tuning.electionTimeoutMin().toMillis()));
        Rpc.setTimeoutMax(p, millis(tuning.electionTimeoutMax().toMillis()));
        // A sole voter need not wait. Otherwise the other voters need time to start their election timers.
        Rpc.setFirstElectionTimeoutMin(p, millis(sole ? 1 : 100));
        Rpc.setFirstElectionTimeoutMax(p, millis(sole ? 2 : 300));
        Rpc.setRequestTimeout(
                p, millis(Math.max(2_000, 2 * tuning.electionTimeoutMax().toMillis())));
        Rpc.setSlownessTimeout(p, millis(30_000));
        // The default of 10 s would be an outage of 10 s after a blip of the network.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(p, millis(2_000));
        RaftServerConfigKeys.LeaderElection.setPreVote(p, true);
        // A pause longer than this closes the server for good, and leaves a process that looks alive.
        RaftServerConfigKeys.setCloseThreshold(p, millis(300_000));
        RaftServerConfigKeys.setSleepDeviationThreshold(p, millis(300));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(p, millis(10_000));
        RaftServerConfigKeys.setStagingTimeout(p, millis(30_000));
        RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(p, true);
        RaftServerConfigKeys.RetryCache.setExpiryTime(p, millis(120_000));
    }

    private static void log(RaftProperties p) {
        Log.setSegmentSizeMax(p, SEGMENT_SIZE);
        Log.setPreallocatedSize(p, SEGMENT_SIZE);
        Log.setSegmentCacheNumMax(p, 2);
        Log.setSegmentCacheSizeMax(p, SizeInBytes.valueOf("16MB"));
        // After half a minute, the default policy contacts an unreachable voter only every five seconds, even once it
        // is back, so that voter keeps starting elections. This policy retries indefinitely at a short interval.
        Log.Appender.setRetryPolicy(p, "10ms,10, 100ms,2000000000");
        Log.Appender.setBufferByteLimit(p, SizeInBytes.valueOf(MAX_ENTRY_BYTES));
        Log.setWriteBufferSize(p, SizeInBytes.valueOf("1100KB"));
        Log.setQueueByteLimit(p, SizeInBytes.valueOf("16MB"));
        RaftServerConfigKeys.Write.setElementLimit(p, 4_096);
        RaftServerConfigKeys.Write.setByteLimit(p, SizeInBytes.valueOf("16MB"));
        // Followers learn the commit index 100 ms sooner. LogTailCheck also relies on these entries.
        Log.setLogMetadataEnabled(p, true);
        // Both options would acknowledge entries before they are flushed.
        Log.setUnsafeFlushEnabled(p, false);
        Log.setAsyncFlushEnabled(p, false);
        Log.setForceSyncNum(p, UNFLUSHED_ENTRIES_MAX);
        // With this option, a follower confuses two requests that begin at the same index, and acknowledges entries
        // that it never stores.
        Log.setAppendEntriesComposeEnabled(p, false);
        // LogTailCheck has removed a torn end. The other policy would delete a segment that Ratis merely fails to open.
        Log.setCorruptionPolicy(p, Log.CorruptionPolicy.EXCEPTION);
    }

    private static void snapshots(RaftProperties p, RaftSettings.Tuning tuning) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(p, tuning.snapshotThresholdEntries());
        RaftServerConfigKeys.Snapshot.setCreationGap(p, 1);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(p, 2);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, false);
        Log.setPurgeUptoSnapshotIndex(p, true);
        Log.setPurgePreservationLogNum(p, Math.min(10_000, tuning.snapshotThresholdEntries() / 2));
        Log.setPurgeGap(p, Math.min(1_000, tuning.snapshotThresholdEntries() / 2));
        Log.Appender.setSnapshotChunkSizeMax(p, SizeInBytes.valueOf("1MB"));
        Log.Appender.setInstallSnapshotEnabled(p, true);
    }

    private static void rpc(RaftProperties p, RaftSettings settings) {
        RaftConfigKeys.Rpc.setType(p, new RepeatingAppender.Rpc());
        GrpcConfigKeys.Server.setHost(p, settings.bindHost());
        GrpcConfigKeys.Server.setPort(p, settings.bindPort());
        // At least the largest entry and 1 MB, and more than a chunk of a snapshot.
        GrpcConfigKeys.setMessageSizeMax(p, SizeInBytes.valueOf("8MB"));
        p.setInt("raft.grpc.server.boss-group.size", 1);
        p.setInt("raft.grpc.server.worker-group.size", 2);
        p.setInt("raft.grpc.client.worker-group.size", 2);
        RaftServerConfigKeys.ThreadPool.setServerCached(p, false);
        RaftServerConfigKeys.ThreadPool.setServerSize(p, THREADS);
        RaftServerConfigKeys.ThreadPool.setClientCached(p, false);
        RaftServerConfigKeys.ThreadPool.setClientSize(p, THREADS);
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
