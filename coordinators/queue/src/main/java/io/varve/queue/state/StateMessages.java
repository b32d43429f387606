// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.internal.v1.NumberedPage;
import io.varve.proto.internal.v1.QueueStateKey;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.queue.core.QueuePartition;
import java.util.SortedMap;

/** Converts between a core's types and the messages that a leader exchanges with the coordinator. */
public final class StateMessages {
    private StateMessages() {}

    public static QueueStateKey key(QueuePartition partition) {
        return QueueStateKey.newBuilder()
                .setQueue(partition.queue())
                .setTopicId(Uuids.toBytes(partition.topicId()))
                .setPartition(partition.partition())
                .build();
    }

    public static QueuePartition partition(QueueStateKey key) {
        return new QueuePartition(key.getQueue(), Uuids.fromBytes(key.getTopicId()), key.getPartition());
    }

    /** A page without runs has no bytes, which deletes it. */
    public static QueueStateWrite write(QueuePartition partition, QueueHead head, SortedMap<Long, QueuePage> pages) {
        QueueStateWrite.Builder write =
                QueueStateWrite.newBuilder().setKey(key(partition)).setHead(head);
        pages.forEach((number, page) ->
                write.addPages(NumberedPage.newBuilder().setNumber(number).setPage(page.toByteString())));
        return write.build();
    }

    /** @throws IllegalArgumentException if the page is damaged */
    public static QueuePage parse(NumberedPage page) {
        try {
            return QueuePage.parseFrom(page.getPage());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("page " + page.getNumber() + " of a queue's state cannot be parsed", e);
        }
    }
}
