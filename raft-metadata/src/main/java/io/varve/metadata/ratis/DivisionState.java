// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.LeaderInfo;
import io.varve.metadata.QuorumState;
import io.varve.metadata.QuorumState.Voter;
import io.varve.metadata.progress.Backlog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.TimeDuration;

/** Reads the state of the quorum from a Ratis division. */
final class DivisionState {

    /** The leader sends each follower a request at least every 150 ms. */
    private static final long SILENT_MILLIS = 1_000;

    private DivisionState() {}

    static QuorumState of(RaftServer.Division division, LeaderInfo leader, long snapshotIndex) {
        var log = division.getRaftLog();
        long commitIndex = Math.max(0, log.getLastCommittedIndex());
        var last = log.getLastEntryTermIndex();
        long lastIndex = last == null ? commitIndex : last.getIndex();
        Map<String, Follower> followers = division.getInfo().isLeader() ? followers(division) : Map.of();
        List<Voter> voters = new ArrayList<>();
        for (RaftPeer peer : division.getGroup().getPeers()) {
            int nodeId = RatisQuorum.nodeId(peer.getId());
            Follower follower = followers.get(peer.getId().toString());
            if (peer.getId().equals(division.getId())) {
                boolean leads = division.getInfo().isLeader();
                voters.add(new Voter(
                        nodeId,
                        peer.getAddress(),
                        lastIndex,
                        leads ? 0 : QuorumState.UNKNOWN,
                        leads ? 0 : QuorumState.UNKNOWN));
            } else if (follower == null) {
                voters.add(new Voter(
                        nodeId, peer.getAddress(), QuorumState.UNKNOWN, QuorumState.UNKNOWN, QuorumState.UNKNOWN));
            } else {
                voters.add(new Voter(
                        nodeId,
                        peer.getAddress(),
                        Math.max(0, follower.matchIndex()),
                        Math.max(0, lastIndex - Math.max(0, follower.matchIndex())),
                        follower.lastContactMillis()));
            }
        }
        voters.sort(Comparator.comparingInt(Voter::nodeId));
        return new QuorumState(leader, commitIndex, Math.max(0, snapshotIndex), voters);
    }

    /**
     * Never waits for the log's lock: when the queue of a hung disk is full, an appending thread keeps that lock. A lock that is taken therefore
     * counts as one unflushed entry.
     */
    static Backlog flushes(RaftServer.Division division) {
        var log = (RaftLogBase) division.getRaftLog();
        long flushed = log.getFlushIndex();
        try (var lock = log.tryWriteLock(TimeDuration.ZERO)) {
            if (lock == null) {
                return new Backlog(flushed + 1, flushed);
            }
            return log.isOpened() ? new Backlog(log.getNextIndex() - 1, flushed) : Backlog.NONE;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Backlog.NONE;
        }
    }

    /** Returns the candidates for a leadership transfer: the followers that responded recently, highest match index first. */
    static List<RaftPeerId> successors(RaftServer.Division division) {
        var followers = followers(division);
        return followers.entrySet().stream()
                .filter(e -> e.getValue().lastContactMillis() < SILENT_MILLIS)
                .sorted(Comparator.comparingLong(e -> -e.getValue().matchIndex()))
                .map(e -> RaftPeerId.valueOf(e.getKey()))
                .toList();
    }

    private record Follower(long matchIndex, long lastContactMillis) {}

    /** Joins two lists of Ratis that are in log appender order. Different lengths indicate a concurrent change. */
    private static Map<String, Follower> followers(RaftServer.Division division) {
        var info = division.getInfo();
        List<ServerRpcProto> contacts = info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        long[] matchIndices = info.getFollowerMatchIndices(); // null after a loss of leadership
        if (matchIndices == null) {
            return Map.of();
        }
        Map<String, Follower> followers = new HashMap<>();
        for (int i = 0; i < contacts.size() && contacts.size() == matchIndices.length; i++) {
            followers.put(
                    contacts.get(i).getId().getId().toStringUtf8(),
                    new Follower(matchIndices[i], contacts.get(i).getLastRpcElapsedTimeMs()));
        }
        return followers;
    }
}
