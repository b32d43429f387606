// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.OfLinks;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRoutes;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import java.util.List;
import java.util.Optional;

/** The invariants of every image (I14) and of successive images (P1). A command that would violate one is not applied. */
public final class ImageInvariants {

    private ImageInvariants() {}

    /** Returns the first violation in the whole image, or empty if there is none. */
    public static Optional<String> violation(MetadataImage image) {
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                var problem = violation(image, topic, p);
                if (problem.isPresent()) {
                    return problem;
                }
            }
        }
        return image.groupConfigs().keySet().stream()
                .flatMap(group -> groupViolation(image, group).stream())
                .findFirst()
                .or(() -> image.mqttRoutes().list().stream()
                        .flatMap(route -> routeViolation(image, route).stream())
                        .findFirst())
                .or(() -> MirrorInvariants.violation(image))
                .or(() -> TieringInvariants.violation(image));
    }

    /** MQTT routes are valid, bounded in number and absent below their feature level, and none covers a later one. */
    private static Optional<String> routeViolation(MetadataImage image, MqttRoute route) {
        var routes = image.mqttRoutes().list();
        if (image.featureLevel() < FeatureRange.MQTT || routes.size() > MqttRoutes.MAX_ROUTES) {
            return Optional.of("there are " + routes.size() + " MQTT routes at feature level " + image.featureLevel());
        }
        if (routes.subList(0, routes.lastIndexOf(route)).stream()
                .anyMatch(earlier -> earlier.covers(route.plainFilter()))) {
            return Optional.of("an earlier MQTT route covers " + route.filter());
        }
        return MqttRouteCommands.filterRefusal(route).map(MetadataError::message);
    }

    /** Q1, Q23: the configs of groups are valid, bounded in number, and absent below their feature level. */
    private static Optional<String> groupViolation(MetadataImage image, String group) {
        if (image.featureLevel() < FeatureRange.QUEUES) {
            return Optional.of("group " + group + " has configs at feature level " + image.featureLevel());
        }
        if (image.groupConfigs().size() > GroupConfigCatalog.MAX_GROUPS) {
            return Optional.of(image.groupConfigs().size() + " groups have configs");
        }
        return GroupConfigCatalog.problems(
                        image.featureLevel(), image.groupConfig(group).values())
                .stream()
                .map(problem -> "group " + group + ": " + problem)
                .findFirst();
    }

    /** Returns the first violation in this draft's changes, or empty if there is none. */
    static Optional<String> violation(Draft draft) {
        var image = draft.image();
        for (var r : draft.records()) {
            var ofTiering = TieringInvariants.violation(draft, r);
            if (ofTiering.isPresent()) {
                return ofTiering;
            }
            if (r instanceof GroupConfigRecord g) {
                var problem = groupViolation(image, g.group());
                if (problem.isPresent()) {
                    return problem;
                }
            } else if (r instanceof EntityConfigRecord e && image.featureLevel() < FeatureRange.ENTITY_CONFIGS) {
                return Optional.of("there are " + e.type().contents() + " at feature level " + image.featureLevel());
            } else if (r instanceof TopicModeRecord || r instanceof OfLinks) {
                var problem = MirrorInvariants.violation(draft, r);
                if (problem.isPresent()) {
                    return problem;
                }
            } else if (r instanceof MqttRouteRecord m) {
                var problem = routeViolation(image, m.route());
                if (problem.isPresent()) {
                    return problem;
                }
            } else if (r instanceof PartitionRecord p) {
                // A topic may have been removed again by the same command.
                var topic = image.topic(p.topicId());
                var now = image.partition(p.topicId(), p.partition().partition());
                if (topic.isPresent() && now.isPresent()) {
                    var problem =
                            violation(image, topic.get(), now.get()).or(() -> transitionViolation(draft, p, now.get()));
                    if (problem.isPresent()) {
                        return problem;
                    }
                }
            } else if (r instanceof BrokerRecord b && isNewlyFenced(draft, b.broker())) {
                var problem = fencedInSync(image, b.broker());
                if (problem.isPresent()) {
                    return problem;
                }
            }
        }
        return distrusted(draft);
    }

    /** Checks that a replica that may have lost records is in neither the ISR nor the ELR after the entry that reports it (I24). */
    private static Optional<String> distrusted(Draft draft) {
        for (var d : draft.distrusted()) {
            var p = draft.image().topics().find(d.replica());
            if (p.isPresent()
                    && (p.get().isr().contains(d.node()) || p.get().elr().contains(d.node()))) {
                return Optional.of("node " + d.node() + " may have lost records of " + d.replica() + ": " + p.get());
            }
        }
        return Optional.empty();
    }

    private static boolean isNewlyFenced(Draft draft, BrokerImage broker) {
        return broker.fenced()
                && draft.before().broker(broker.id()).map(b -> !b.fenced()).orElse(false);
    }

    /** Checks I14 for one partition. */
    private static Optional<String> violation(MetadataImage image, TopicImage topic, PartitionImage p) {
        String problem = null;
        var replicas = p.replicas();
        if (!distinct(replicas) || replicas.isEmpty()) {
            problem = "the replica list is empty or has duplicates";
        } else if (hasOutdatedNotice(topic, p)) {
            problem = "the data-loss notice does not belong to the last unclean leader election";
        } else if (p.assignment().directories().size() != replicas.size()) {
            problem = "the number of directories differs from the number of replicas";
        } else if (!distinct(p.isr()) || !distinct(p.elr()) || overlap(p.isr(), p.elr())) {
            problem = "the ISR and the ELR overlap";
        } else if (!replicas.containsAll(p.isr()) || !replicas.containsAll(p.elr())) {
            problem = "the ISR or the ELR has a node that hosts no replica";
        } else if (p.hasLeader() && !p.isr().contains(p.leader())) {
            problem = "the leader is not in the ISR";
        } else if (p.isr().size() >= p.effectiveMinIsr() && !p.elr().isEmpty()) {
            problem = "the ELR is not empty although the ISR is large enough";
        } else if (anyFenced(image, p.isr())) {
            problem = "the ISR has a fenced node";
        } else if (p.leaderEpoch() < 1 || p.partitionEpoch() < 0 || p.minIsr() < 1) {
            problem = "an epoch or the minimum ISR is too small";
        }
        return Optional.ofNullable(problem)
                .map(what -> "partition " + topic.name() + "-" + p.partition() + ": " + what + ": " + p);
    }

    private static boolean hasOutdatedNotice(TopicImage topic, PartitionImage p) {
        var notice = topic.dataLoss().get(p.partition());
        return notice != null && notice.leaderEpoch() != p.lastUncleanEpoch();
    }

    /** Checks the transition from a partition's previous state to its new one. */
    private static Optional<String> transitionViolation(Draft draft, PartitionRecord r, PartitionImage now) {
        var before = draft.before().partition(r.topicId(), now.partition());
        if (before.isEmpty()) {
            return Optional.empty();
        }
        return epochViolation(r, before.get(), now).or(() -> unadmittedMember(draft, r, before.get(), now));
    }

    /** Checks that a node outside the ISR and the ELR enters only through an ISR expansion or an unclean election (I24). */
    private static Optional<String> unadmittedMember(
            Draft draft, PartitionRecord r, PartitionImage was, PartitionImage now) {
        for (int node : now.elr()) {
            if (!was.isr().contains(node) && !was.elr().contains(node)) {
                return Optional.of("node " + node + " entered the ELR without being eligible: " + was + " to " + now);
            }
        }
        for (int node : now.isr()) {
            if (!was.isr().contains(node) && !was.elr().contains(node) && !draft.admits(r.topicId(), now.partition())) {
                return Optional.of("node " + node + " entered the ISR without being admitted: " + was + " to " + now);
            }
        }
        return Optional.empty();
    }

    /** Checks that no epoch decreases (P1). Nodes would ignore a change without a higher partition epoch (P3). */
    private static Optional<String> epochViolation(PartitionRecord r, PartitionImage was, PartitionImage now) {
        boolean rose = now.leaderEpoch() >= was.leaderEpoch()
                && now.partitionEpoch() > was.partitionEpoch()
                && (now.leader() == was.leader() || now.leaderEpoch() > was.leaderEpoch());
        return rose
                ? Optional.empty()
                : Optional.of("partition " + r.topicId() + "-" + now.partition() + ": the epochs did not increase from "
                        + was + " to " + now);
    }

    private static Optional<String> fencedInSync(MetadataImage image, BrokerImage broker) {
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                if (p.isr().contains(broker.id())) {
                    return Optional.of("node " + broker.id() + " is fenced but is in the ISR of " + topic.name() + "-"
                            + p.partition());
                }
            }
        }
        return Optional.empty();
    }

    private static boolean distinct(List<Integer> nodes) {
        for (int i = 1; i < nodes.size(); i++) {
            if (nodes.subList(0, i).contains(nodes.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean overlap(List<Integer> a, List<Integer> b) {
        for (int i = 0; i < a.size(); i++) {
            if (b.contains(a.get(i))) {
                return true;
            }
        }
        return false;
    }

    private static boolean anyFenced(MetadataImage image, List<Integer> nodes) {
        for (int node : nodes) {
            var broker = image.broker(node);
            if (broker.isEmpty() || broker.get().fenced()) {
                return true;
            }
        }
        return false;
    }
}
