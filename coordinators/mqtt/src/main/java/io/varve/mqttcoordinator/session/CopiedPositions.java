// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import com.google.protobuf.ByteString;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.CopiedSession;
import io.varve.proto.coordinator.v1.LogPosition;
import io.varve.proto.coordinator.v1.StoredDelivery;
import io.varve.proto.coordinator.v1.TopicOffsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts positions between the topic ids of this cluster and the topic names of a copy. It omits those in topics that have no route. */
final class CopiedPositions {
    private final Map<ByteString, ByteString> topics = new HashMap<>();
    private final @Nullable Offsets ends;

    /** Converts ids to names. */
    CopiedPositions(TopicOrigins origins) {
        this.ends = null;
        origins.names().forEach((id, name) -> topics.put(Uuids.toBytes(id), ByteString.copyFromUtf8(name)));
    }

    /** Converts the names of the topics that a link or a restore has copied. New records will reuse the offsets from {@code ends} on. */
    CopiedPositions(TopicOrigins origins, String link, Offsets ends) {
        this.ends = ends;
        origins.names().forEach((id, name) -> {
            if (link.equals(origins.copiedBy().get(id))) {
                topics.put(ByteString.copyFromUtf8(name), Uuids.toBytes(id));
            }
        });
    }

    boolean has(ByteString topic) {
        return topics.containsKey(topic);
    }

    private long end(ByteString topic, int partition) {
        return ends == null ? Long.MAX_VALUE : ends.get(new DataPartition(Uuids.fromBytes(topic), partition));
    }

    Optional<LogPosition> convert(LogPosition at) {
        return Optional.ofNullable(topics.get(at.getTopicId()))
                .filter(topic -> at.getPartition() >= 0 && at.getOffset() < end(topic, at.getPartition()))
                .map(topic -> at.toBuilder().setTopicId(topic).build());
    }

    List<TopicOffsets> convert(List<TopicOffsets> all) {
        Map<ByteString, TopicOffsets> sorted = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        for (TopicOffsets one : all) {
            ByteString topic = topics.get(one.getTopicId());
            if (topic != null) {
                TopicOffsets.Builder to = TopicOffsets.newBuilder().setTopicId(topic);
                one.getOffsetsList()
                        .forEach(offset -> to.addOffsets(Math.min(offset, end(topic, to.getOffsetsCount()))));
                sorted.put(topic, to.build());
            }
        }
        return List.copyOf(sorted.values());
    }

    CopiedSession convert(CopiedSession session) {
        StoredDelivery from = session.getDelivery();
        var to = StoredDelivery.newBuilder().setLastPacketId(from.getLastPacketId());
        for (var one : from.getInFlightList()) {
            convert(one.getPosition())
                    .ifPresent(at -> to.addInFlight(one.toBuilder().setPosition(at)));
        }
        for (var one : from.getIntentsList()) {
            convert(one.getFrom()).ifPresent(at -> to.addIntents(one.toBuilder().setFrom(at)));
        }
        for (var one : from.getRetainedList()) { // A cursor starts again, because the number of shards may differ.
            to.addRetainedBuilder().setFilter(one.getFilter()).addAllEnds(convert(one.getEndsList()));
        }
        from.getPendingList().forEach(at -> convert(at).ifPresent(to::addPending));
        from.getScansList().stream()
                .flatMap(at -> convert(at).stream())
                .sorted(Comparator.comparing(LogPosition::getTopicId, ByteString.unsignedLexicographicalComparator()))
                .forEachOrdered(to::addScans);
        var copy = session.toBuilder().setDelivery(to).clearSubscriptions().clearMatched();
        for (var one : session.getSubscriptionsList()) {
            copy.addSubscriptions(one.toBuilder().clearStarts().addAllStarts(convert(one.getStartsList())));
        }
        return copy.addAllMatched(convert(session.getMatchedList())).build();
    }
}
