// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import io.varve.replication.protocol.ReplicaMessage.Commit;
import io.varve.storage.LogId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the frames of the control stream: a periodic heartbeat, and at the end of a turn the newest high watermark of each partition in
 * which it has moved. <i>Confined</i> to its {@link PeerLink}.
 */
final class LinkHeartbeats {
    private static final int COMMITS_PER_HEARTBEAT = 1024;

    /** With this many heartbeats unanswered, only periodic ones are sent. Meanwhile, each partition keeps its newest commit. */
    private static final int UNANSWERED_MAX = 16;

    private final LinkSettings.Times times;
    private final Map<LogId, Commit> commits = new LinkedHashMap<>();
    private final ArrayDeque<Long> unansweredNanos = new ArrayDeque<>();
    private long nextNanos;

    LinkHeartbeats(LinkSettings.Times times) {
        this.times = times;
    }

    void start(long nowNanos) {
        clear();
        nextNanos = nowNanos;
    }

    /** Queues a commit, which replaces an earlier one of its partition. */
    void add(Commit commit) {
        commits.put(commit.partition(), commit);
    }

    void dropSessionsBelow(LogId partition, long session) {
        Commit commit = commits.get(partition);
        if (commit != null && commit.session() < session) {
            commits.remove(partition);
        }
    }

    int waiting() {
        return commits.size();
    }

    /** Returns the next heartbeat to write, or null if none is due. */
    PeerFrame.@Nullable Pulse take(long nowNanos) {
        boolean due = nowNanos - nextNanos >= 0;
        if (!due && (commits.isEmpty() || unansweredNanos.size() >= UNANSWERED_MAX)) {
            return null;
        }
        List<Commit> some = new ArrayList<>();
        for (Iterator<Commit> each = commits.values().iterator();
                each.hasNext() && some.size() < COMMITS_PER_HEARTBEAT; ) {
            some.add(each.next());
            each.remove();
        }
        unansweredNanos.addLast(nowNanos);
        nextNanos = nowNanos + times.heartbeatIntervalNanos();
        return new PeerFrame.Pulse(nowNanos, some);
    }

    /** Records the response to this heartbeat and to all earlier ones. */
    void answered(long sentNanos) {
        while (!unansweredNanos.isEmpty() && unansweredNanos.getFirst() - sentNanos <= 0) {
            unansweredNanos.removeFirst();
        }
    }

    /** Returns whether a heartbeat has timed out. */
    boolean isOverdue(long nowNanos) {
        return !unansweredNanos.isEmpty() && nowNanos - unansweredNanos.getFirst() >= times.heartbeatTimeoutNanos();
    }

    void clear() {
        commits.clear();
        unansweredNanos.clear();
    }
}
