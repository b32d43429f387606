// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SharedValues;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.stream.StreamMessage.ImageEnd;
import io.varve.metadata.stream.StreamMessage.ImagePart;
import java.util.Optional;

/** Assembles a full image from its parts. <i>Confined to the follower's loop.</i> */
final class PartialImage {

    private MetadataImage image = MetadataImage.EMPTY;
    private final SharedValues shared = new SharedValues();
    private int parts;

    /** Adds a part. Returns false if it is out of order or invalid. */
    boolean add(ImagePart part) {
        if (part.part() != parts) {
            return false;
        }
        try {
            for (var r : part.records()) {
                image = image.plus(shared.in(r));
            }
        } catch (IllegalArgumentException e) {
            return false;
        }
        parts++;
        return true;
    }

    /** Returns the image if its part count and checksum match the voter's (I23). */
    Optional<MetadataImage> end(ImageEnd end) {
        var whole = image.at(end.index(), end.term());
        return end.parts() == parts && SnapshotCodec.crc(whole) == end.crc() ? Optional.of(whole) : Optional.empty();
    }
}
