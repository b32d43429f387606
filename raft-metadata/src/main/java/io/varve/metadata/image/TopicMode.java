// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Optional;
import java.util.UUID;

/**
 * Who may write to a topic (X4), and the state of its copy if it is a mirror. <i>Immutable.</i> The entry that changes {@code kind} raises the leader
 * epoch of every partition, so the kind is constant within a leader epoch. The other components change without that.
 *
 * @param link the link that writes to a mirror; empty for the other kinds, and for a mirror that no link fills
 * @param sourceTopicId of a mirror; {@link #NO_ID} if the source reports none
 * @param caughtUpMillis when a mirror last had all of the source's records, or else when it was created or demoted (X13); for a read-only topic, when
 *     it was demoted
 * @param checkpointMillis the time of the last stored checkpoint that included this mirror (X16), or 0
 * @param acceptLoss whether an operator waived X13 until the mirror has caught up (X14)
 * @param mustMatch whether X11 must find a match, or a log that ends at or below the source's log start, before copying continues; set by an adoption
 *     (X23) and by resuming a diverged topic (X14), until the mirror has caught up
 */
public record TopicMode(
        Kind kind,
        String link,
        UUID sourceTopicId,
        long caughtUpMillis,
        long checkpointMillis,
        Optional<Pause> pause,
        boolean acceptLoss,
        boolean mustMatch) {

    public static final UUID NO_ID = new UUID(0, 0);

    public static final TopicMode WRITABLE =
            new TopicMode(Kind.WRITABLE, "", NO_ID, 0, 0, Optional.empty(), false, false);

    /** Who may append. */
    public enum Kind {
        /** Producers append. */
        WRITABLE,
        /** All appends are refused, because the topic was demoted (X21). */
        READ_ONLY,
        /** Only a mirror link or a restore appends. */
        MIRROR
    }

    /** Why a mirror topic is not being copied. */
    public enum PauseReason {
        /** An operator paused it. */
        OPERATOR,
        /** Its records differ from the source's (X11). */
        DIVERGED,
        /** It is compacted and may have missed tombstones or markers (X13). */
        STALE,
        /** The source no longer has the topic (X14). */
        SOURCE_DELETED,
        /** The source's topic has a new id (X14). */
        SOURCE_RECREATED,
        /** The source sent a batch or a gap that cannot be stored (X14). */
        UNUSABLE_BATCH,
        /** A transaction is open only in the mirror, or there is no room to abort one (X12, X14). */
        OPEN_TRANSACTION,
        /** The source reports offsets that it does not serve (X14). */
        MISSING_TAIL
    }

    /** @param message one sentence for the operator; it is cut to {@link #MAX_MESSAGE_LENGTH} characters */
    public record Pause(PauseReason reason, String message) {
        public static final int MAX_MESSAGE_LENGTH = 500;

        public Pause {
            if (message.length() > MAX_MESSAGE_LENGTH) {
                boolean splitsPair = Character.isHighSurrogate(message.charAt(MAX_MESSAGE_LENGTH - 1));
                message = message.substring(0, splitsPair ? MAX_MESSAGE_LENGTH - 1 : MAX_MESSAGE_LENGTH);
            }
        }
    }

    public static TopicMode readOnly(long demotedMillis) {
        return new TopicMode(Kind.READ_ONLY, "", NO_ID, demotedMillis, 0, Optional.empty(), false, false);
    }

    /** Returns the mode of a new mirror topic. */
    public static TopicMode mirror(String link, UUID sourceTopicId, long createdMillis) {
        return new TopicMode(Kind.MIRROR, link, sourceTopicId, createdMillis, 0, Optional.empty(), false, false);
    }

    public boolean isWritable() {
        return kind == Kind.WRITABLE;
    }

    public boolean isMirror() {
        return kind == Kind.MIRROR;
    }

    public boolean isMirrorOf(String linkName) {
        return isMirror() && link.equals(linkName);
    }

    /** Returns what this mirror is, for the middle of a sentence. */
    public String describeMirror() {
        return link.isEmpty() ? "a mirror of a backup" : "a mirror of link " + link;
    }

    /** Returns the mode of this read-only topic after a link has adopted it (X23). */
    public TopicMode adoptedBy(String linkName, UUID sourceId) {
        return new TopicMode(Kind.MIRROR, linkName, sourceId, caughtUpMillis, 0, Optional.empty(), false, true);
    }

    public TopicMode paused(Pause next) {
        return new TopicMode(
                kind, link, sourceTopicId, caughtUpMillis, checkpointMillis, Optional.of(next), false, mustMatch);
    }

    public TopicMode resumed(boolean acceptsLoss) {
        boolean diverged = pause.filter(p -> p.reason() == PauseReason.DIVERGED).isPresent();
        return new TopicMode(
                kind,
                link,
                sourceTopicId,
                caughtUpMillis,
                checkpointMillis,
                Optional.empty(),
                acceptLoss || acceptsLoss,
                mustMatch || diverged);
    }

    /** Returns this mode with later times; 0 leaves a time unchanged. Having caught up ends {@code acceptLoss} and {@code mustMatch}. */
    public TopicMode progressed(long caughtUp, long checkpoint) {
        return new TopicMode(
                kind,
                link,
                sourceTopicId,
                Math.max(caughtUpMillis, caughtUp),
                Math.max(checkpointMillis, checkpoint),
                pause,
                acceptLoss && caughtUp == 0,
                mustMatch && caughtUp == 0);
    }
}
