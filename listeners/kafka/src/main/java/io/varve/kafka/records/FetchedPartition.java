// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Ids;
import io.varve.proto.v1.Error;
import java.util.Objects;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** A partition of a {@link FetchSet}, with its fetch parameters and the offsets last reported. <i>Confined to the connection's event loop.</i> */
final class FetchedPartition {
    /** The estimated heap of a partition with its reader and its topic. */
    private static final int HEAP_BYTES = 1_536;

    /** An unknown topic's name is also in its error. */
    private static final int HEAP_BYTES_PER_NAME_CHAR = 4;

    private static final short FIRST_VERSION_WITH_DIVERGING_EPOCH = 12;

    final FetchedTopic topic;
    final FetchPartition wanted;

    /** While a request is open, a member has either a position or a refusal. */
    @Nullable
    FetchPosition position;

    @Nullable
    Error refusal;

    boolean isMember;
    long leftNanos; // when it last ceased to be a member
    int countedBytes; // towards the open request's minimum
    boolean isAwaited; // The open request waits for its reader's first answer.

    private boolean isReported;
    private long highWatermark;
    private long lastStableOffset;
    private long logStartOffset;

    FetchedPartition(FetchedTopic topic, int partition) {
        this.topic = topic;
        this.wanted = new FetchPartition().setPartition(partition);
    }

    long heapBytes() {
        return HEAP_BYTES + (long) HEAP_BYTES_PER_NAME_CHAR * topic.name.length();
    }

    /** Makes the partition a member. The fields are copied, because the request's object may hold tagged fields of any size. */
    void want(FetchPartition next) {
        isReported &= isMember;
        isMember = true;
        wanted.setFetchOffset(next.fetchOffset())
                .setCurrentLeaderEpoch(next.currentLeaderEpoch())
                .setLastFetchedEpoch(next.lastFetchedEpoch())
                .setPartitionMaxBytes(next.partitionMaxBytes());
    }

    boolean hasFailed() {
        return position == null || position.error() != null;
    }

    void closePosition() {
        if (position != null) {
            position.close();
            position = null;
        }
    }

    void refuseIfDenied(ReadSession reads) {
        Error denial = reads.topic(topic.name, Ids.ours(topic.id)).denial();
        if (denial != null) {
            closePosition();
            refusal = denial;
        }
    }

    /** Remembers the offsets of a response, and returns whether they are new to the client. */
    boolean report(PartitionData data) {
        boolean isNew = !isReported
                || highWatermark != data.highWatermark()
                || lastStableOffset != data.lastStableOffset()
                || logStartOffset != data.logStartOffset();
        isReported = true;
        highWatermark = data.highWatermark();
        lastStableOffset = data.lastStableOffset();
        logStartOffset = data.logStartOffset();
        return isNew;
    }

    /** Returns the partition's entry for a response, with the offsets or the error but no records. Call it once for each request. */
    PartitionData encode(short version) {
        PartitionData data = new PartitionData()
                .setPartitionIndex(wanted.partition())
                .setRecords(MemoryRecords.EMPTY)
                .setAbortedTransactions(null)
                .setHighWatermark(-1);
        if (position == null) {
            Error why = Objects.requireNonNull(refusal);
            refusal = null;
            return refuse(data, why);
        }
        Error error = position.error();
        if (error != null) {
            position.errorSent();
        }
        if (error == null || error.containsMetadata(ReadHandle.PREFERRED_REPLICA)) {
            long stableOffset = position.lastStableOffset(); // The two are published separately.
            data.setHighWatermark(Math.max(stableOffset, position.highWatermark()))
                    .setLastStableOffset(stableOffset)
                    .setLogStartOffset(position.logStartOffset());
            return error == null ? data : refuse(data, error);
        }
        if (version >= FIRST_VERSION_WITH_DIVERGING_EPOCH && error.containsMetadata(ReadHandle.END_OFFSET)) {
            return data.setDivergingEpoch(new EpochEndOffset()
                    .setEpoch(wanted.lastFetchedEpoch())
                    .setEndOffset(Long.parseLong(error.getMetadataOrThrow(ReadHandle.END_OFFSET))));
        }
        return refuse(data, error);
    }

    /** In Kafka's protocol a redirect is not an error (KIP-392). The versions that lack its field cannot name a rack either. */
    private PartitionData refuse(PartitionData data, Error error) {
        if (error.containsMetadata(ReadHandle.PREFERRED_REPLICA)) {
            return data.setPreferredReadReplica(
                    Integer.parseInt(error.getMetadataOrThrow(ReadHandle.PREFERRED_REPLICA)));
        }
        Errors code = Codes.read(error);
        return data.setErrorCode((code == Errors.UNKNOWN_TOPIC_ID ? topic.unknownIdError() : code).code());
    }
}
