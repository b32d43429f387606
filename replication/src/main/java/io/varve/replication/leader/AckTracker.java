// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.InvariantException;
import io.varve.storage.Durability;
import java.util.Arrays;
import java.util.List;

/**
 * Tracks each replica's progress in the current leader epoch, and derives the high watermark (P15). A replica counts with its flushed or
 * its written end offset, depending on the topic's durability. The leader counts its own records in the same way (P14).
 *
 * <p>Invariants: the high watermark never decreases within an epoch; the counted members include the leader; a member's written end offset
 * is at least its flushed end offset. <i>Confined to the partition loop.</i>
 */
final class AckTracker {
    private static final class Member {
        final int id;
        boolean counts; // whether it is in the maximal ISR
        boolean handshakeDone; // P15: progress counts only after a handshake in this epoch
        long writtenEndOffset;
        long flushedEndOffset;

        Member(int id) {
            this.id = id;
        }
    }

    private final int selfId;
    private final Durability durability;
    private int joiningId;
    private Member[] members;
    private int isrSize;
    private int minIsr = 1;
    private long highWatermark;

    AckTracker(int selfId, Durability durability, long highWatermark) {
        this.selfId = selfId;
        this.durability = durability;
        this.highWatermark = highWatermark;
        Member self = new Member(selfId);
        this.members = new Member[] {self};
    }

    /** Starts the epoch without any knowledge of the followers (P4). The leader itself needs no handshake. */
    void begin(List<Integer> isr, int minInSync, long writtenEndOffset, long flushedEndOffset) {
        Member self = member(selfId);
        self.handshakeDone = true;
        self.writtenEndOffset = writtenEndOffset;
        self.flushedEndOffset = flushedEndOffset;
        configure(isr, isr, minInSync);
    }

    /** Sets the committed ISR and the members that count, which are the maximal ISR while a change is pending (P22). */
    void configure(List<Integer> isr, List<Integer> counted, int minInSync) {
        if (!counted.contains(selfId) || minInSync < 1) {
            throw new InvariantException("node " + selfId + " cannot lead with ISR " + isr + ", counted replicas "
                    + counted + " and minimum ISR " + minInSync + " (I13, I14)");
        }
        for (Member member : members) {
            member.counts = counted.contains(member.id);
        }
        for (int id : counted) {
            member(id).counts = true;
        }
        isrSize = isr.size();
        minIsr = minInSync;
        advance();
    }

    /** Makes the high watermark wait for one follower that is about to join (P19), or for none if the id is 0. */
    void alsoWaitFor(int id) {
        joiningId = id;
        advance();
    }

    /** Discards the progress of a follower whose session has ended. It counts again after its next handshake. */
    void forget(int id) {
        if (id != selfId) {
            Member member = member(id);
            member.handshakeDone = false;
            member.writtenEndOffset = 0;
            member.flushedEndOffset = 0;
        }
    }

    /** Notes a completed handshake. The follower's log is now a prefix of the leader's, so its acknowledgements count. */
    void handshakeDone(int id) {
        member(id).handshakeDone = true;
        advance();
    }

    /** Records a cumulative acknowledgement. An older one has no effect. */
    void progress(int id, long writtenEndOffset, long flushedEndOffset) {
        if (flushedEndOffset > writtenEndOffset) {
            throw new InvariantException(
                    "node " + id + " flushed up to " + flushedEndOffset + " but wrote only up to " + writtenEndOffset);
        }
        Member member = member(id);
        member.writtenEndOffset = Math.max(member.writtenEndOffset, writtenEndOffset);
        member.flushedEndOffset = Math.max(member.flushedEndOffset, flushedEndOffset);
        advance();
    }

    long highWatermark() {
        return highWatermark;
    }

    boolean hasEnoughReplicas() {
        return isrSize >= minIsr;
    }

    int isrSize() {
        return isrSize;
    }

    int minIsr() {
        return minIsr;
    }

    long ownWrittenEndOffset() {
        return member(selfId).writtenEndOffset;
    }

    /** Returns the leader's counted end offset, which appends with acks=1 wait for. */
    long ownEndOffset() {
        return countedEndOffset(member(selfId));
    }

    long writtenEndOffset(int id) {
        return member(id).writtenEndOffset;
    }

    long flushedEndOffset(int id) {
        return member(id).flushedEndOffset;
    }

    /** Returns the member's flushed or written end offset, depending on the topic's durability. */
    long countedEndOffset(int id) {
        return countedEndOffset(member(id));
    }

    /** Whether the high watermark waits for this replica: it is in the ISR, or is proposed for it. */
    boolean counts(int id) {
        return member(id).counts;
    }

    /** Whether at least min ISR other members have more than this replica. */
    boolean couldCommitWithout(int id) {
        long own = countedEndOffset(id);
        int ahead = 0;
        for (Member member : members) {
            ahead += member.counts && countedEndOffset(member) > own ? 1 : 0;
        }
        return ahead >= minIsr;
    }

    private void advance() {
        if (isrSize < minIsr) { // P15: the size of the committed ISR, not of the maximal ISR
            return;
        }
        long least = joiningId == 0 ? Long.MAX_VALUE : countedEndOffset(joiningId);
        for (Member member : members) {
            if (member.counts) {
                if (!member.handshakeDone) {
                    return;
                }
                least = Math.min(least, countedEndOffset(member));
            }
        }
        highWatermark = Math.max(highWatermark, least);
    }

    private long countedEndOffset(Member member) {
        return durability == Durability.FLUSHED ? member.flushedEndOffset : member.writtenEndOffset;
    }

    private Member member(int id) {
        for (Member member : members) {
            if (member.id == id) {
                return member;
            }
        }
        Member added = new Member(id);
        members = Arrays.copyOf(members, members.length + 1);
        members[members.length - 1] = added;
        return added;
    }
}
