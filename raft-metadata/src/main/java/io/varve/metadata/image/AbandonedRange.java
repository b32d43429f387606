// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.AbandonedRangeRecord;
import java.util.List;
import java.util.UUID;

/**
 * Offsets that an operator has given up, and that every replica replaces with the same fillers (H13). <i>Immutable.</i>
 *
 * @param markers they take the first offsets of the range, in this order
 */
public record AbandonedRange(
        UUID topicId, int partition, long baseOffset, long endOffset, int leaderEpoch, List<Marker> markers) {
    /** A partition keeps this many ranges. A further one replaces the oldest. */
    public static final int PER_PARTITION_MAX = 64;

    public static final int MARKERS_MAX = 10_000;

    /** The end of a transaction whose marker was lost. */
    public record Marker(long producerId, short producerEpoch, boolean commit, int coordinatorEpoch) {}

    public AbandonedRange {
        markers = List.copyOf(markers);
    }

    public boolean overlaps(long fromOffset, long toOffset) {
        return baseOffset < toOffset && fromOffset < endOffset;
    }

    public AbandonedRangeRecord toProto() {
        var out = AbandonedRangeRecord.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setBaseOffset(baseOffset)
                .setEndOffset(endOffset)
                .setLeaderEpoch(leaderEpoch);
        markers.forEach(m -> out.addMarkersBuilder()
                .setProducerId(m.producerId())
                .setProducerEpoch(m.producerEpoch())
                .setCommit(m.commit())
                .setCoordinatorEpoch(m.coordinatorEpoch()));
        return out.build();
    }

    public static AbandonedRange of(AbandonedRangeRecord in) {
        return new AbandonedRange(
                Uuids.fromBytes(in.getTopicId()),
                in.getPartition(),
                in.getBaseOffset(),
                in.getEndOffset(),
                in.getLeaderEpoch(),
                in.getMarkersList().stream()
                        .map(m -> new Marker(
                                m.getProducerId(),
                                (short) m.getProducerEpoch(),
                                m.getCommit(),
                                m.getCoordinatorEpoch()))
                        .toList());
    }
}
