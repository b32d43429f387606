// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.loop.Ages;
import io.varve.replication.RejectReason;
import io.varve.replication.StartMoved;
import io.varve.replication.follower.Follower;
import io.varve.replication.port.ReplicaLog;
import io.varve.storage.LogException;
import java.util.function.Consumer;

/**
 * Advances the log start offset (P37): on a leader for retention or a trim, and on a follower to match the leader. Appends continue
 * meanwhile, but the follower does not report its log start offset until the change is complete. <i>Confined to the partition loop.</i>
 */
final class StartMoves {
    private static final long FOLLOW_RETRY_NANOS = 1_000_000_000L;
    private static final StartMoved NO_LISTENER = new StartMoved() {
        @Override
        public void moved(long logStartOffset) {}

        @Override
        public void refused(RejectReason reason, String message) {}
    };

    private final String name;
    private final ReplicaLog log;
    private final Consumer<Runnable> events; // does nothing once the replica has stopped
    private final Consumer<Boolean> moves;
    private int inProgress;
    private boolean following;
    private boolean failed;
    private long retryAtNanos;

    /** @param moves gets true when the first change starts, and false when the last one has ended */
    StartMoves(String name, ReplicaLog log, Consumer<Runnable> events, Consumer<Boolean> moves) {
        this.name = name;
        this.log = log;
        this.events = events;
        this.moves = moves;
    }

    /**
     * Moves the start to the leader's, and then stores it if the leader asks for that (P45); retention alone causes no checkpoint. One step runs at a time,
     * and a step that the disk refuses is retried after a second.
     */
    void follow(Follower follower, long nowNanos) {
        long start = log.logStartOffset();
        boolean mustStore = follower.trimOffset() <= start && follower.trimOffset() > log.durableStartOffset();
        if ((!mustStore && follower.targetLogStart() <= start)
                || following
                || (failed && nowNanos - retryAtNanos < 0)) {
            return;
        }
        following = true;
        retryAtNanos = nowNanos + FOLLOW_RETRY_NANOS;
        if (mustStore) {
            log.checkpointStart(new Move(NO_LISTENER, true));
        } else {
            log.moveStart(follower.targetLogStart(), follower.highWatermark(), false, new Move(NO_LISTENER, true));
        }
    }

    boolean isMoving() {
        return inProgress > 0;
    }

    /** Trims to {@code offset}, or to the high watermark if that is lower or the offset is negative. */
    void trim(long offset, long highWatermark, StartMoved moved) {
        log.moveStart(
                offset < 0 ? highWatermark : Math.min(offset, highWatermark),
                highWatermark,
                true,
                new Move(moved, false));
    }

    void retain(Ages ages, long highWatermark, StartMoved moved) {
        log.retain(ages, highWatermark, new Move(moved, false));
    }

    private final class Move implements ReplicaLog.Done {
        private final StartMoved moved;
        private final boolean follows;

        Move(StartMoved moved, boolean follows) {
            this.moved = moved;
            this.follows = follows;
            if (inProgress++ == 0) {
                moves.accept(true);
            }
        }

        @Override
        public void done(long logStartOffset) {
            events.accept(() -> ended(false));
            moved.moved(logStartOffset);
        }

        @Override
        public void failed(LogException.Kind kind, String detail) {
            moved.refused(
                    kind == LogException.Kind.DISK_FULL ? RejectReason.DISK_FULL : RejectReason.KAFKA_STORAGE_ERROR,
                    "partition " + name + ": could not advance the log start offset: " + detail);
            events.accept(() -> ended(true));
        }

        private void ended(boolean hasFailed) {
            if (follows) {
                following = false;
                failed = hasFailed;
            }
            if (--inProgress == 0) {
                moves.accept(false);
            }
        }
    }
}
