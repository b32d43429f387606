// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataRecord;
import java.util.List;

/** A message between a metadata follower and a voter's feed. <i>Immutable.</i> */
public sealed interface StreamMessage {

    /** Returns the number that the follower increases with each {@link Subscribe}. Messages with an older number are ignored. */
    long subscription();

    /** From the voter to the follower. */
    sealed interface ToFollower extends StreamMessage {}

    /**
     * A follower's request for everything after its position. It replaces an earlier subscription on the same stream.
     *
     * @param lastIndex the index of the follower's image, or 0
     * @param lastTerm the term of that image
     * @param whole whether the follower suspects its image and needs a full one, at this index or later
     */
    record Subscribe(int nodeId, long subscription, long lastIndex, long lastTerm, boolean whole)
            implements StreamMessage {}

    /**
     * A part of a full image.
     *
     * @param part counted from 0; part 0 begins an image and discards an incomplete one
     */
    record ImagePart(long subscription, int part, List<MetadataRecord> records) implements ToFollower {
        public ImagePart {
            records = List.copyOf(records);
        }
    }

    /**
     * The image is complete.
     *
     * @param parts the number of parts
     * @param crc the image's checksum, from {@code SnapshotCodec.crc}
     */
    record ImageEnd(long subscription, int parts, long index, long term, int crc) implements ToFollower {}

    /** Committed deltas, oldest first, each following the one before. */
    record Deltas(long subscription, List<MetadataDelta> deltas) implements ToFollower {
        public Deltas {
            deltas = List.copyOf(deltas);
        }
    }

    /**
     * Confirms that the voter has sent everything. It is sent on subscription and periodically while the stream is idle.
     *
     * @param index the index of the voter's image; below the follower's if the voter is behind
     * @param inTouch whether the voter is in contact with the quorum's leader; if not, it may be behind without knowing
     */
    record Current(long subscription, long index, long term, boolean inTouch) implements ToFollower {}

    /** Nothing will come on this subscription. */
    record Refused(long subscription, Refusal reason, String detail) implements ToFollower {}

    /** Why a feed will not serve. */
    enum Refusal {
        /** The voter has no image yet. */
        STARTING,
        /** The follower's last entry is not this cluster's entry of that index. */
        DIVERGED
    }
}
