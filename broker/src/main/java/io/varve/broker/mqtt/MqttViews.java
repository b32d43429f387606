// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.MqttView.Leader;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.Route;
import io.varve.mqttcoordinator.route.Routes;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Extracts what the MQTT cores need from a metadata image. It is pure, and the simulator uses it too. */
public final class MqttViews {
    private MqttViews() {}

    /** Two views are equal unless the routes, the limits, or the leaders of shards or of routed topics, have changed. */
    public static MqttView of(MetadataImage image) {
        return of(image, Integer.MAX_VALUE);
    }

    /** @param packetBytesMax the largest packet that fits into this node's batches */
    static MqttView of(MetadataImage image, int packetBytesMax) { // M4: all parts come from one image.
        List<MqttRoute> stored = image.mqttRoutes().list();
        Map<UUID, List<Leader>> topics = new LinkedHashMap<>();
        for (MqttRoute route : stored) {
            image.topic(route.topicId()).ifPresent(topic -> topics.computeIfAbsent(topic.id(), id -> leaders(topic)));
        }
        // A route whose topic was deleted stays, so that its messages are refused instead of going to a wider route.
        List<Route> routes = stored.stream().map(MqttViews::route).toList();
        Optional<TopicImage> state = image.topic(MqttNode.STATE_TOPIC);
        long retainableBytes = state.isPresent()
                ? TopicConfigCatalog.number(state.get(), TopicConfigCatalog.MAX_MESSAGE_BYTES)
                        - MqttView.BATCH_OVERHEAD_BYTES
                : 0;
        return new MqttView(
                state.map(MqttViews::leaders).orElse(List.of()),
                new Routes(image.mqttRoutes().version(), routes),
                Collections.unmodifiableMap(topics),
                (int) Math.max(MqttView.PACKET_BYTES_MIN, Math.min(packetBytesMax, retainableBytes)),
                origins(image, topics.keySet()));
    }

    private static TopicOrigins origins(MetadataImage image, Set<UUID> routed) {
        Map<UUID, String> names = new HashMap<>();
        Map<UUID, String> copiedBy = new HashMap<>();
        boolean demoted = !routed.isEmpty();
        for (UUID id : routed) {
            TopicImage topic = image.topic(id).orElseThrow();
            names.put(id, topic.name());
            copiedBy(topic).ifPresent(link -> copiedBy.put(id, link));
            demoted &= topic.mode().kind() == TopicMode.Kind.READ_ONLY && !topic.isRestoring();
        }
        List<String> links = image.links().values().stream()
                .filter(link -> link.followsCluster() || (link.spec().cluster() && copiedBy.containsValue(link.name())))
                .map(MirrorLink::name)
                .toList();
        return new TopicOrigins(names, copiedBy, demoted && links.isEmpty() ? List.of(TopicOrigins.DEMOTED) : links);
    }

    /** Returns the link of a mirror, or the empty string for a restored topic. */
    public static Optional<String> copiedBy(TopicImage topic) {
        return topic.mode().isMirror()
                ? Optional.of(topic.mode().link())
                : topic.restore().map(restore -> "");
    }

    private static Route route(MqttRoute route) {
        return new Route(
                route.filter(),
                route.topicId(),
                route.direction().inward(),
                route.direction().outward(),
                route.startOffsets(),
                route.publisherOrder());
    }

    private static List<Leader> leaders(TopicImage topic) {
        return topic.partitions().stream().map(MqttViews::leader).toList();
    }

    private static Leader leader(PartitionImage partition) {
        int node = partition.leader() == PartitionImage.NO_LEADER ? Leader.NONE.nodeId() : partition.leader();
        return new Leader(node, partition.leaderEpoch());
    }
}
