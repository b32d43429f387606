// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import com.google.protobuf.ByteString;
import io.varve.broker.data.PartitionQueries;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import java.util.UUID;

/** Translates {@code share.auto.offset.reset} into a query for a partition's leader. */
public final class StartOffsets {
    private StartOffsets() {}

    /** Returns the query for the offset at which a queue begins a partition that it has no state for (Q2). */
    public static OffsetQuery query(GroupConfig config, String topic, int partition, long nowMillis) {
        OffsetQuery.Builder query = PartitionQueries.query(topic, partition)
                .setIsolation(
                        config.readsCommitted()
                                ? Isolation.ISOLATION_READ_COMMITTED
                                : Isolation.ISOLATION_READ_UNCOMMITTED);
        if (config.startsAtEarliest()) {
            return query.setBeginning(true).build();
        }
        return config.lookBack()
                .map(age -> query.setTimestampMs(Math.max(0, nowMillis - age.toMillis())))
                .orElseGet(() -> query.setEnd(true))
                .build();
    }

    static QueueStart start(TopicImage topic, int partition, long offset) {
        UUID source = topic.mode().sourceTopicId();
        return QueueStart.newBuilder()
                .setSourceTopicId(source.equals(TopicMode.NO_ID) ? ByteString.EMPTY : Uuids.toBytes(source))
                .setTopicId(Uuids.toBytes(topic.id()))
                .setPartition(partition)
                .setOffset(offset)
                .setPartitionCount(topic.partitions().size())
                .build();
    }
}
