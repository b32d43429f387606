// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.group.OffsetRisk;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.security.ClientText;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.proto.HealthReason;
import io.varve.proto.MqttFilters;
import io.varve.proto.ShellWord;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttShardDescription;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Describes the faults of MQTT's routes, shards and backlogs, in the same words for the health check and for explanations. Stateless. */
final class MqttFindings {
    /** Shorter delays are the ordinary work of a busy cluster. */
    static final long DELAY_MIN_MILLIS = 10_000;

    /** The most findings with one reason. */
    static final int NAMED_MAX = 5;

    private static final int TEXT_CHARS_MAX = 256;

    /**
     * The oldest record that a session needs from one partition.
     *
     * @param ageMillis -1 if it is unknown
     * @param bytes from that record to the end; 0 if it is unknown
     * @param isDeleted whether the log no longer has the record
     */
    record Backlog(MqttBacklog start, long ageMillis, long bytes, boolean isDeleted) {}

    private MqttFindings() {}

    /** Returns why the cluster cannot serve any client, if it cannot. */
    static Optional<ClusterProblem> setup(MetadataImage image) {
        if (MqttSetup.awaitsCopy(image)) {
            return Optional.of(HealthReason.MQTT_AWAITS_COPY.finding(
                    "",
                    "MQTT clients are refused while a restore or a link may still bring their sessions",
                    "finish `varve remote restore --cluster --execute`, or promote the link"));
        }
        boolean isInitialized = image.mqttRoutes().initialized();
        boolean getsDefault =
                !isInitialized && image.topic(MqttSetup.DEFAULT_TOPIC).isEmpty();
        return getsDefault || !image.mqttRoutes().list().isEmpty()
                ? Optional.empty()
                : Optional.of(HealthReason.MQTT_NO_ROUTE.finding(
                        "",
                        isInitialized
                                ? "there is no MQTT route, so every publish is refused"
                                : "MQTT clients are refused, because there is no route, and the existing topic "
                                        + MqttSetup.DEFAULT_TOPIC + " is not opened to them automatically",
                        "`varve mqtt route add '#' " + (hasCopiedTopic(image) ? MqttSetup.DEFAULT_TOPIC : "TOPIC")
                                + "`"));
    }

    /** Returns whether a restore or a promotion has brought the default topic, so that devices are expected. */
    static boolean hasCopiedTopic(MetadataImage image) {
        return image.topic(MqttSetup.DEFAULT_TOPIC)
                .filter(topic -> topic.restore().isPresent()
                        || image.links().values().stream()
                                .anyMatch(link -> link.promotedTopics().containsKey(topic.name())))
                .isPresent();
    }

    static List<ClusterProblem> withoutTopic(MetadataImage image, List<MqttRoute> routes) {
        return routes.stream()
                .filter(route -> image.topic(route.topicId()).isEmpty())
                .limit(NAMED_MAX)
                .map(route -> withoutTopic(route, image.topic(route.topicName()).isPresent()))
                .toList();
    }

    private static ClusterProblem withoutTopic(MqttRoute route, boolean isRecreated) {
        String topic = route.topicName();
        String filter = argument(route.filter(), "FILTER");
        return HealthReason.MQTT_ROUTE_WITHOUT_TOPIC.finding(
                "topic=" + topic,
                "the MQTT route %s carries no messages, because its topic %s was deleted%s"
                        .formatted(
                                quoted(route.filter()),
                                topic,
                                isRecreated ? "; the new topic of that name does not inherit the route" : ""),
                "run `varve mqtt route remove %s`; to restore the route, then run %s`varve mqtt route add --direction %s %s %s`"
                        .formatted(
                                filter,
                                isRecreated ? "" : "`varve topic create " + topic + "` and ",
                                route.direction().name().toLowerCase(Locale.ROOT),
                                filter,
                                topic));
    }

    /** Reports the state topic and the routes' topics if they have partitions that cannot commit a record. */
    static List<ClusterProblem> unwritableTopics(MetadataImage image, List<MqttRoute> routes) {
        Stream<TopicImage> routed =
                routes.stream().map(MqttRoute::topicId).distinct().flatMap(id -> image.topic(id).stream());
        return Stream.concat(image.topic(MqttNode.STATE_TOPIC).stream(), routed)
                .filter(topic -> topic.partitions().stream().anyMatch(MqttFindings::isUnwritable))
                .limit(NAMED_MAX)
                .map(topic -> HealthReason.MQTT_TOPIC_UNAVAILABLE.finding(
                        "topic=" + topic.name(),
                        "topic %s lacks a leader or enough in-sync replicas in %d of its %d partitions, so MQTT %s wait or fail"
                                .formatted(
                                        topic.name(),
                                        topic.partitions().stream()
                                                .filter(MqttFindings::isUnwritable)
                                                .count(),
                                        topic.partitions().size(),
                                        topic.internal() ? "connections" : "messages"),
                        "start the nodes that `varve why topic/" + topic.name() + "` names"))
                .toList();
    }

    private static boolean isUnwritable(PartitionImage partition) {
        return !partition.hasLeader()
                || partition.isr().size()
                        < Math.min(partition.minIsr(), partition.replicas().size());
    }

    static Optional<ClusterProblem> unavailable(List<MqttShardDescription> shards) {
        List<MqttShardDescription> failed =
                shards.stream().filter(MqttShardDescription::hasError).toList();
        return failed.stream()
                .findFirst()
                .map(first -> unavailable(
                                "the clients of %d of the %d MQTT shards have no coordinator"
                                        .formatted(failed.size(), shards.size()),
                                first.getError().getMessage(),
                                first.getCoordinator())
                        .toBuilder()
                        .setAffectedPartitions(failed.size())
                        .build());
    }

    /** @param leader the leader of the shard's partition; 0 or less if there is none */
    static ClusterProblem unavailable(String effect, String cause, int leader) {
        return HealthReason.MQTT_SHARD_UNAVAILABLE.finding(
                "topic=" + MqttNode.STATE_TOPIC,
                effect + ": " + cause,
                leader <= 0
                        ? "start the nodes that `varve why " + MqttNode.STATE_TOPIC + "` names"
                        : "a new leader needs a few seconds to load a shard; if this persists, find the cause with `varve why "
                                + leader + "` and in that node's log");
    }

    static Optional<ClusterProblem> lagging(List<MqttShardDescription> shards) {
        return shards.stream()
                .filter(shard -> shard.getDispatchLagMs() >= DELAY_MIN_MILLIS)
                .max(Comparator.comparingLong(MqttShardDescription::getDispatchLagMs))
                .map(shard -> HealthReason.MQTT_DELIVERY_BEHIND.finding(
                        "topic=" + MqttNode.STATE_TOPIC,
                        "MQTT shard %d on node %d is still matching records that are %s old"
                                .formatted(shard.getShard(), shard.getCoordinator(), span(shard.getDispatchLagMs())),
                        "if this age keeps rising, add nodes, or give the messages that no client subscribes to a route"
                                + " with `--direction in`"));
    }

    /** @param transaction what {@link TransactionExplanations} has found in the route's topic */
    static ClusterProblem blocked(MqttRoute route, ClusterProblem transaction) {
        return transaction.toBuilder()
                .setReason(HealthReason.MQTT_ROUTE_BLOCKED.name())
                .setMessage("the deliveries of the MQTT route " + quoted(route.filter()) + " are blocked: "
                        + transaction.getMessage())
                .build();
    }

    /** Retention does not wait for sessions. Each session is reported once, for its worst partition. */
    static List<ClusterProblem> endangered(MetadataImage image, List<Backlog> backlogs) {
        Set<String> reported = new HashSet<>();
        return backlogs.stream()
                .sorted(Comparator.comparing(Backlog::isDeleted)
                        .thenComparingLong(Backlog::ageMillis)
                        .reversed())
                .flatMap(backlog ->
                        endangered(image, backlog)
                                .filter(found -> reported.add(backlog.start().getClientId()))
                                .stream())
                .limit(NAMED_MAX)
                .toList();
    }

    private static Optional<ClusterProblem> endangered(MetadataImage image, Backlog backlog) {
        MqttBacklog start = backlog.start();
        String id = start.getClientId();
        String partition = start.getTopic() + ":" + start.getPartition();
        String end = MqttFilters.isShared(id)
                ? "connect its members, or delete their sessions"
                : "connect the client, or discard its backlog with `varve mqtt session delete "
                        + argument(id, "CLIENT_ID") + "`";
        if (backlog.isDeleted()) {
            return Optional.of(HealthReason.MQTT_BACKLOG_DELETED.finding(
                    "partition=" + partition,
                    "%s has undelivered messages in %s from offset %d, and the log no longer has the oldest of them"
                            .formatted(session(id), partition, start.getOldestOffset()),
                    end));
        }
        return OffsetRisk.nearLimit(image, start.getTopic(), backlog.ageMillis(), backlog.bytes())
                .map(limit -> HealthReason.MQTT_RETENTION_NEAR.finding(
                        "partition=" + partition,
                        "the oldest undelivered message of %s in %s %s"
                                .formatted(
                                        session(id),
                                        partition,
                                        OffsetNotices.near(limit, backlog.ageMillis(), backlog.bytes())),
                        OffsetNotices.raise(limit, start.getTopic()) + ", " + end));
    }

    static String session(String clientId) {
        return (MqttFilters.isShared(clientId) ? "MQTT shared subscription " : "MQTT client ") + quoted(clientId);
    }

    static String quoted(String text) {
        return '"' + ClientText.escaped(text, TEXT_CHARS_MAX) + '"';
    }

    /** Returns a client's text as a shell needs it, or the placeholder if it is unsafe to print or would end the hint's backquotes. */
    static String argument(String text, String placeholder) {
        return text.indexOf('`') < 0 && ClientText.escaped(text, TEXT_CHARS_MAX).equals(text)
                ? (text.startsWith("-") ? "-- " : "") + ShellWord.of(text)
                : placeholder;
    }

    static String span(long millis) {
        Duration time = Duration.ofMillis(Math.max(0, millis));
        if (time.toHours() >= 10) {
            return time.toHours() + " h";
        }
        return time.toMinutes() >= 10 ? time.toMinutes() + " min" : time.toSeconds() + " s";
    }
}
