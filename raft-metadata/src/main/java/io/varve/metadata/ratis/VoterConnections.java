// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import com.google.common.net.HostAndPort;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces connections to other voters that have gone silent. Ratis has no keepalive and retries on the same connection until the
 * kernel gives it up, which takes about 15 minutes. A connection is replaced when it has been of no use for some seconds although the
 * voter's port accepts a new one. <i>Thread-safe.</i>
 */
final class VoterConnections implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(VoterConnections.class);

    private static final Duration PERIOD = Duration.ofSeconds(1);

    /** A starting voter's connections are new, and its first election may be slow for other reasons. */
    private static final int SKIPPED_CHECKS = 15;

    private static final int FIRST_LIMIT = 4;
    private static final int MAX_LIMIT = 32;
    private static final long SILENT_MILLIS = 1_000;
    private static final int CONNECT_MILLIS = 500;

    private final RaftServer.Division division;

    /** It has its own thread, because Ratis waits up to six seconds for the old connections to close. */
    private final SteadyTimer timer = new SteadyTimer("raft-connections", TaskWatch.NONE);

    private Map<RaftPeerId, Stall> stalls = Map.of(); // Confined to the timer.
    private int skipped; // Confined to the timer.

    /**
     * A voter that is stalled at this commit index.
     *
     * @param checks since the stall began, or since its connections were replaced
     * @param limit after how many checks they are replaced; it doubles each time, so that a slow handshake can finish
     */
    private record Stall(long commitIndex, int checks, int limit) {}

    VoterConnections(RaftServer.Division division) {
        this.division = division;
        timer.every("checking the connections to other voters", PERIOD, this::check);
    }

    private void check() {
        if (skipped < SKIPPED_CHECKS) {
            skipped++;
            return;
        }
        if (!division.getInfo().isAlive()) {
            return;
        }
        Map<RaftPeerId, Stall> next = new HashMap<>();
        for (RaftPeer peer : division.getGroup().getPeers()) {
            long commitIndex = commitIndex(peer);
            if (peer.getId().equals(division.getId()) || !isStalled(peer, commitIndex)) {
                continue;
            }
            Stall before = stalls.get(peer.getId());
            Stall stall = before != null && before.commitIndex() == commitIndex
                    ? new Stall(commitIndex, before.checks() + 1, before.limit())
                    : new Stall(commitIndex, 1, FIRST_LIMIT);
            if (stall.checks() >= stall.limit() && accepts(peer.getAddress()) && !timer.isShutdown()) {
                LOG.debug("voter {} is making no progress; reconnecting to it", peer.getId());
                division.getRaftServer()
                        .getServerRpc()
                        .handleException(peer.getId(), new IOException("no progress"), true);
                stall = new Stall(commitIndex, 0, Math.min(MAX_LIMIT, 2 * stall.limit()));
            }
            next.put(peer.getId(), stall);
        }
        stalls = next;
    }

    /**
     * Votes, heartbeats and entries can be lost separately. A follower behind the log's start gets a snapshot, which may take long
     * and shows as no progress.
     */
    private boolean isStalled(RaftPeer peer, long commitIndex) {
        var info = division.getInfo();
        if (!info.isLeader()) {
            return info.getLeaderId() == null;
        }
        var log = division.getRaftLog();
        return (commitIndex >= log.getStartIndex() && commitIndex < log.getFlushIndex())
                || info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .anyMatch(follower ->
                                follower.getId().getId().equals(peer.getId().toByteString())
                                        && follower.getLastRpcElapsedTimeMs() > SILENT_MILLIS);
    }

    private long commitIndex(RaftPeer peer) {
        return division.getCommitInfos().stream()
                .filter(info -> info.getServer().getId().equals(peer.getId().toByteString()))
                .mapToLong(CommitInfoProto::getCommitIndex)
                .findFirst()
                .orElse(-1);
    }

    private static boolean accepts(String address) {
        HostAndPort target = HostAndPort.fromString(address);
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(target.getHost(), target.getPort()), CONNECT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
