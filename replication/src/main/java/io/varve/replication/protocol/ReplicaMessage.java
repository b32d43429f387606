// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A message between the leader and a follower of one partition. <i>Immutable</i>, except for the chunks of an {@link Append}.
 *
 * <p>Every message names the topic by id, and carries its leader epoch and its session number (P2, P7).
 */
public sealed interface ReplicaMessage {
    LogId partition();

    int leaderEpoch();

    /** Returns the session number. Numbers start at 1 and increase strictly within one process of the leader's node. */
    long session();

    /** A message from the leader to a follower. */
    sealed interface ToFollower extends ReplicaMessage {}

    /** A response from a follower to the leader. */
    sealed interface ToLeader extends ReplicaMessage {
        /** Returns the follower's node epoch. */
        long brokerEpoch();
    }

    /**
     * Opens a session, and invalidates the partition's sessions with lower numbers (P7).
     *
     * @param metadataIndex the leader's metadata index, which the follower must reach before it responds (P2)
     * @param targetBrokerEpoch the node epoch of the follower's incarnation that the session is for
     * @param epochsBelow requests the epoch chain below this leader epoch; {@link Integer#MAX_VALUE} requests its newest part
     */
    record Open(
            LogId partition,
            int leaderEpoch,
            long session,
            long metadataIndex,
            long targetBrokerEpoch,
            long leaderBrokerEpoch,
            long leaderLogStartOffset,
            int epochsBelow)
            implements ToFollower {}

    /**
     * The response to {@link Open}, which describes the follower's log. Only an {@link Ack} reports what is flushed.
     *
     * @param epochs the newest epochs below {@code epochsBelow}
     */
    record State(
            LogId partition,
            int leaderEpoch,
            long session,
            long brokerEpoch,
            long logStartOffset,
            long logEndOffset,
            long highWatermark,
            EpochPage epochs)
            implements ToLeader {}

    /**
     * Truncates the follower's log to a prefix of the leader's. It is sent once per session, before the first append, even if there is
     * nothing to remove (P9). The follower responds with an {@link Ack}, which completes the handshake.
     *
     * @param reset whether the follower deletes its whole log and restarts it at {@code toOffset}, where the leader's first batch begins
     *     (P8)
     * @param producerParts the number of {@link Producers} messages that preceded this one. They replace the follower's producer state as
     *     of {@code toOffset}. The leader sends them if the follower's log will be empty, because the follower could not rebuild the state
     *     of deleted records (P41)
     */
    record Truncate(LogId partition, int leaderEpoch, long session, long toOffset, boolean reset, int producerParts)
            implements ToFollower {
        /** Creates a truncation without producer state. The follower rebuilds the state from its log. */
        public Truncate(LogId partition, int leaderEpoch, long session, long toOffset, boolean reset) {
            this(partition, leaderEpoch, session, toOffset, reset, 0);
        }
    }

    /**
     * One part of the producer state for the next {@link Truncate} of this session; see {@link ProducerParts}.
     *
     * @param part the index of the part, counted from 0 without gaps
     * @param bytes a read-only buffer
     */
    record Producers(LogId partition, int leaderEpoch, long session, int part, ByteBuffer bytes)
            implements ToFollower {}

    /** Tells the follower when the leader's batches arrived (K13). It precedes a session's first append, and is repeated if a link has changed them. */
    record ArrivalTimes(LogId partition, int leaderEpoch, long session, Arrivals arrivals) implements ToFollower {}

    /**
     * Appends batches; an append without batches is a probe. The receiver takes ownership of one reference of each chunk.
     *
     * @param baseOffset the offset of the first batch, or where it would begin
     * @param prevEpoch the epoch of the record before {@code baseOffset}, or 0 if there is none
     */
    record Append(
            LogId partition,
            int leaderEpoch,
            long session,
            long baseOffset,
            int prevEpoch,
            List<Chunk> chunks,
            LeaderPosition leader)
            implements ToFollower {
        public Append {
            chunks = List.copyOf(chunks);
        }

        public long sizeBytes() {
            long bytes = 0;
            for (int i = 0; i < chunks.size(); i++) {
                bytes += chunks.get(i).sizeBytes();
            }
            return bytes;
        }

        /** Releases the message's chunks. */
        public void release() {
            chunks.forEach(Chunk::release);
        }
    }

    /**
     * Sends the high watermark of an open session (P16). It uses the control stream, so it may arrive before or after the appends that it
     * covers.
     *
     * @param trimOffset the follower must store a log start offset of at least this on disk, and acknowledge it (P45)
     */
    record Commit(
            LogId partition,
            int leaderEpoch,
            long session,
            long highWatermark,
            long leaderLogStartOffset,
            long trimOffset)
            implements ToFollower {
        /** Creates a commit that requests no trim. */
        public Commit(LogId partition, int leaderEpoch, long session, long highWatermark, long leaderLogStartOffset) {
            this(partition, leaderEpoch, session, highWatermark, leaderLogStartOffset, 0);
        }
    }

    /**
     * A cumulative acknowledgement. The follower has written or flushed all records below these offsets, and they are a prefix of the
     * leader's log (P14).
     *
     * @param durableStartOffset the log start offset that survives a power loss (P45)
     * @param fullLogBytes the size of the follower's log if its disk is too full for more batches (H14), and otherwise {@link #HAS_ROOM}
     */
    record Ack(
            LogId partition,
            int leaderEpoch,
            long session,
            long brokerEpoch,
            long writtenEndOffset,
            long flushedEndOffset,
            long durableStartOffset,
            long fullLogBytes)
            implements ToLeader {
        public static final long HAS_ROOM = -1;

        /** Creates the acknowledgement of a follower whose disk has room. */
        public Ack(
                LogId partition,
                int leaderEpoch,
                long session,
                long brokerEpoch,
                long writtenEndOffset,
                long flushedEndOffset,
                long durableStartOffset) {
            this(
                    partition,
                    leaderEpoch,
                    session,
                    brokerEpoch,
                    writtenEndOffset,
                    flushedEndOffset,
                    durableStartOffset,
                    HAS_ROOM);
        }

        /** Creates the acknowledgement of a log that was never trimmed. */
        public Ack(
                LogId partition,
                int leaderEpoch,
                long session,
                long brokerEpoch,
                long writtenEndOffset,
                long flushedEndOffset) {
            this(partition, leaderEpoch, session, brokerEpoch, writtenEndOffset, flushedEndOffset, 0);
        }
    }

    /**
     * The follower's rejection of a message, or its notice that a session has ended.
     *
     * @param leaderEpoch the leader epoch of the rejected message
     * @param session the session of the rejected message
     */
    record Nack(
            LogId partition,
            int leaderEpoch,
            long session,
            long brokerEpoch,
            NackCode code,
            FollowerPosition here,
            String detail)
            implements ToLeader {}
}
