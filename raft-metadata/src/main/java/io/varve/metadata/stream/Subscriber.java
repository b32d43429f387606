// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.stream.StreamMessage.ImageEnd;
import io.varve.metadata.stream.StreamMessage.ImagePart;
import io.varve.metadata.stream.StreamMessage.Subscribe;
import io.varve.metadata.stream.StreamMessage.ToFollower;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One follower, as its feed sees it. <i>Confined to the feed's loop.</i> It has a position and no queue: what it has not been sent is in the
 * history, or it gets a whole image.
 */
final class Subscriber {

    final long stream;
    private final Subscribe subscribe;
    private long sentIndex;
    private boolean wantsWhole;
    boolean ready = true;
    long lastSentNanos;
    private @Nullable MetadataImage image;
    private List<MetadataRecord> imageRecords = List.of();
    private int imageParts;
    private int imageNext;

    Subscriber(long stream, Subscribe subscribe, long nowNanos) {
        this.stream = stream;
        this.subscribe = subscribe;
        this.sentIndex = subscribe.lastIndex();
        this.wantsWhole = subscribe.whole();
        this.lastSentNanos = nowNanos;
    }

    int nodeId() {
        return subscribe.nodeId();
    }

    long subscription() {
        return subscribe.subscription();
    }

    /** Returns the index that the follower reaches once the messages in flight arrive. */
    long sentIndex() {
        return sentIndex;
    }

    boolean wantsWhole() {
        return wantsWhole;
    }

    void sentUpTo(long index) {
        sentIndex = index;
    }

    void begin(MetadataImage next) {
        image = next;
        imageRecords = next.records();
        imageParts = 0;
        imageNext = 0;
        wantsWhole = false;
    }

    /** Returns the next message of the image being sent, or null if there is none. */
    @Nullable
    ToFollower nextOfImage(int messageRecords, ImageCrc crc) {
        var sending = image;
        if (sending == null) {
            return null;
        }
        if (imageNext < imageRecords.size()) {
            int end = Math.min(imageRecords.size(), imageNext + messageRecords);
            var part = new ImagePart(subscription(), imageParts++, imageRecords.subList(imageNext, end));
            imageNext = end;
            return part;
        }
        image = null;
        imageRecords = List.of();
        sentIndex = sending.index();
        return new ImageEnd(subscription(), imageParts, sending.index(), sending.term(), crc.of(sending));
    }

    boolean isIdle() {
        return image == null;
    }
}
