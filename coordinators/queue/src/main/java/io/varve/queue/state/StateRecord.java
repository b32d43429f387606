// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.varve.coordinator.core.Entry;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.QueueRecord;
import io.varve.proto.coordinator.v1.QueueRecordKey;
import io.varve.queue.core.QueuePartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A record of the coordinator's log, and its encoding as a {@link QueueRecordKey} and a {@link QueueRecord} (Q1). <i>Immutable.</i> */
public sealed interface StateRecord extends Entry {
    int VERSION = 1;
    /** The version of a bitmap, which an earlier release must refuse to load. */
    int BITMAP_VERSION = 2;

    QueuePartition partition();

    /** A head, with the fields of {@link QueueRecord} that only the coordinator uses. */
    record StoredHead(
            QueueHead head,
            long pagesFromOffset,
            long metadataIndex,
            @Nullable UUID nameHash) {
        StoredHead with(QueueHead next) {
            return new StoredHead(next, pagesFromOffset, metadataIndex, nameHash);
        }

        StoredHead named(UUID hash) {
            return new StoredHead(head, pagesFromOffset, metadataIndex, hash);
        }
    }

    /** @param stored null for a tombstone */
    record Head(QueuePartition partition, @Nullable StoredHead stored) implements StateRecord {
        @Override
        public byte[] key() {
            return keyOf(partition).build().toByteArray();
        }

        @Override
        public byte @Nullable [] value() {
            return stored == null
                    ? null
                    : QueueRecord.newBuilder()
                            .setVersion(VERSION)
                            .setHead(stored.head())
                            .setPagesFromOffset(stored.pagesFromOffset())
                            .setMetadataIndex(stored.metadataIndex())
                            .setTopicNameHash(
                                    stored.nameHash() == null ? ByteString.EMPTY : Uuids.toBytes(stored.nameHash()))
                            .build()
                            .toByteArray();
        }
    }

    /**
     * Says that a topic was deleted under a queue. Release 0.6.0 reads it as the head of an unknown topic, and deletes it.
     *
     * @param partition the result of {@link #of}
     * @param exists false for a tombstone
     */
    record DeletedTopic(QueuePartition partition, boolean exists) implements StateRecord {
        private static final int PARTITION = -1;

        static QueuePartition of(String queue, UUID nameHash) {
            return new QueuePartition(queue, nameHash, PARTITION);
        }

        @Override
        public byte[] key() {
            return keyOf(partition).build().toByteArray();
        }

        @Override
        public byte @Nullable [] value() {
            return new Head(partition, exists ? new StoredHead(QueueHead.getDefaultInstance(), 0, 0, null) : null)
                    .value();
        }
    }

    /** @param bytes a serialized {@link QueuePage}, which is never parsed here; null for a tombstone */
    record Page(
            QueuePartition partition, long number, @Nullable ByteString bytes) implements StateRecord {
        @Override
        public byte[] key() {
            return keyOf(partition).setPage(number).build().toByteArray();
        }

        @Override
        public byte @Nullable [] value() {
            if (bytes == null) {
                return null;
            }
            int version = number < 0 ? BITMAP_VERSION : VERSION;
            int size = CodedOutputStream.computeInt32Size(QueueRecord.VERSION_FIELD_NUMBER, version)
                    + CodedOutputStream.computeBytesSize(QueueRecord.PAGE_FIELD_NUMBER, bytes);
            byte[] value = new byte[size];
            CodedOutputStream out = CodedOutputStream.newInstance(value);
            try {
                out.writeInt32(QueueRecord.VERSION_FIELD_NUMBER, version);
                out.writeBytes(QueueRecord.PAGE_FIELD_NUMBER, bytes);
            } catch (IOException e) {
                throw new IllegalStateException("a page does not fit into its computed size", e);
            }
            return value;
        }
    }

    /** @throws IllegalArgumentException if this release cannot read the record */
    static StateRecord decode(long offset, ByteBuffer key, @Nullable ByteBuffer value) {
        try {
            QueueRecordKey parsed = QueueRecordKey.parseFrom(key.duplicate());
            var partition =
                    new QueuePartition(parsed.getQueue(), Uuids.fromBytes(parsed.getTopicId()), parsed.getPartition());
            if (partition.partition() == DeletedTopic.PARTITION) {
                return new DeletedTopic(partition, value != null);
            }
            return parsed.hasPage()
                    ? new Page(partition, parsed.getPage(), value == null ? null : decodePage(offset, value))
                    : new Head(partition, value == null ? null : decodeHead(offset, value));
        } catch (IOException e) {
            throw new IllegalArgumentException("the record at offset " + offset + " is not a queue record", e);
        }
    }

    private static StoredHead decodeHead(long offset, ByteBuffer value) throws IOException {
        QueueRecord record = QueueRecord.parseFrom(value.duplicate());
        checkVersion(offset, record.getVersion());
        UUID nameHash = record.getTopicNameHash().isEmpty() ? null : Uuids.fromBytes(record.getTopicNameHash());
        return new StoredHead(record.getHead(), record.getPagesFromOffset(), record.getMetadataIndex(), nameHash);
    }

    private static ByteString decodePage(long offset, ByteBuffer value) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(value.duplicate());
        int version = 0;
        ByteString page = ByteString.EMPTY;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case QueueRecord.VERSION_FIELD_NUMBER -> version = in.readInt32();
                case QueueRecord.PAGE_FIELD_NUMBER -> page = in.readBytes();
                default -> in.skipField(tag);
            }
        }
        checkVersion(offset, version);
        return page;
    }

    private static void checkVersion(long offset, int version) {
        if (version != VERSION && version != BITMAP_VERSION) {
            throw new IllegalArgumentException("the record at offset " + offset + " has version " + version
                    + ", but this release reads versions " + VERSION + " and " + BITMAP_VERSION);
        }
    }

    private static QueueRecordKey.Builder keyOf(QueuePartition partition) {
        return QueueRecordKey.newBuilder()
                .setQueue(partition.queue())
                .setTopicId(Uuids.toBytes(partition.topicId()))
                .setPartition(partition.partition());
    }
}
