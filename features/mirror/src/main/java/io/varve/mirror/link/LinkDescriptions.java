// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.machine.LinkCommands;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mirror.api.Findings;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Describes a link from the metadata. Lags and end offsets are -1, because only the partitions' leaders know them. */
public final class LinkDescriptions {
    private static final long UNKNOWN = -1;

    private LinkDescriptions() {}

    /** Describes a link whose task cannot be asked. The stored checkpoint times can be 10 minutes older than the last checkpoint. */
    public static MirrorDescription.Builder stored(MetadataImage image, MirrorLink link, long nowMillis) {
        return of(
                image,
                link,
                topic -> topic.mode().checkpointMillis() > 0 && !topic.mode().mustMatch(),
                topic -> topic.mode().checkpointMillis(),
                nowMillis);
    }

    static MirrorDescription.Builder of(
            MetadataImage image,
            MirrorLink link,
            Predicate<TopicImage> isFollowing,
            ToLongFunction<TopicImage> checkpointMillis,
            long nowMillis) {
        SortedMap<String, MirrorTopicDescription> topics = new TreeMap<>();
        link.promotedTopics().forEach((name, promotion) -> topics.put(name, promoted(image, name, promotion)));
        long oldestMs = UNKNOWN;
        for (TopicImage topic : image.mirrorTopics(link.name())) {
            long takenMillis = checkpointMillis.applyAsLong(topic);
            var one = MirrorTopicDescription.newBuilder()
                    .setName(topic.name())
                    .setPartitionCount(topic.partitions().size())
                    .setLag(UNKNOWN)
                    .setCheckpointAgeMs(takenMillis == 0 ? UNKNOWN : Math.max(0, nowMillis - takenMillis))
                    .setState(MirrorTopicState.MIRROR_TOPIC_STATE_COPYING);
            Optional<TopicMode.Pause> pause = topic.mode().pause();
            if (pause.isPresent()) {
                one.setState(MirrorTopicState.MIRROR_TOPIC_STATE_PAUSED)
                        .setPauseReason(pause.get().reason().name())
                        .setMessage(pause.get().message());
            } else if (isFollowing.test(topic)) {
                one.setState(MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING);
                oldestMs = Math.max(oldestMs, one.getCheckpointAgeMs());
            }
            topics.put(topic.name(), one.build());
        }
        return withState(link, nowMillis)
                .setName(link.name())
                .setSourceClusterId(link.sourceClusterId())
                .setSettings(settings(link.spec()))
                .setPauseReason(link.pause().map(LinkDescriptions::pauseReason).orElse(""))
                .addAllTopics(topics.values())
                .setCheckpointAgeMs(oldestMs)
                .addAllPromotedGroups(link.promotedGroups());
    }

    private static MirrorDescription.Builder withState(MirrorLink link, long nowMillis) {
        var description = MirrorDescription.newBuilder();
        long storedMillis = link.copied().stateMillis();
        if (link.followsCluster()) {
            description.getStateBuilder().setAgeMs(storedMillis == 0 ? UNKNOWN : Math.max(0, nowMillis - storedMillis));
        } else if (link.spec().cluster()) {
            description.addNotCopied(
                    Findings.of("STATE_ENDED", "", "a promotion has ended the copy of the cluster state", ""));
        } else {
            description.addNotCopied(Findings.of(
                    "STATE_NOT_SELECTED",
                    "",
                    "without --cluster, the link does not follow users, ACLs, quotas, cluster configs or MQTT's state",
                    ""));
        }
        return description;
    }

    private static String pauseReason(String sentence) {
        return sentence.equals(MirrorLink.QUORUM_RECOVERED) ? "QUORUM_RECOVERY" : "OPERATOR";
    }

    private static MirrorTopicDescription promoted(MetadataImage image, String name, MirrorLink.Promotion promotion) {
        return MirrorTopicDescription.newBuilder()
                .setName(name)
                .setState(MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)
                .setPartitionCount(image.topic(name)
                        .map(topic -> topic.partitions().size())
                        .orElse(0))
                .setLag(promotion.forced() ? UNKNOWN : 0)
                .setCheckpointAgeMs(UNKNOWN)
                .build();
    }

    public static MirrorSettings settings(LinkSpec spec) {
        var settings = MirrorSettings.newBuilder();
        if (spec.cluster()) {
            settings.setCluster(true);
        }
        if (spec.prune()) {
            settings.setPrune(true);
        }
        return settings.addAllBootstrap(spec.bootstrap())
                .addAllTopics(spec.topics().include())
                .addAllExcludedTopics(spec.topics().exclude())
                .addAllGroups(spec.groups().include())
                .putAllConfigs(spec.configs())
                .setThrottleBytesPerSecond(spec.throttleBytesPerSecond())
                .setAdopt(spec.adopt())
                .build();
    }

    public static LinkSpec spec(MirrorSettings settings) {
        SortedMap<String, String> configs = new TreeMap<>(settings.getConfigsMap());
        configs.replaceAll(TopicConfigCatalog::plain);
        return new LinkSpec(
                settings.getBootstrapList(),
                new LinkSpec.Selection(settings.getTopicsList(), settings.getExcludedTopicsList()),
                new LinkSpec.Selection(settings.getGroupsList(), List.of()),
                configs,
                settings.getThrottleBytesPerSecond(),
                settings.getAdopt(),
                settings.getCluster(),
                settings.getPrune());
    }

    /**
     * Returns the names that match a pattern, or all of them if there is no pattern.
     *
     * @param what completes the sentence "... matches PATTERN", such as "no mirror topic of link old"
     * @throws BrokerException if a pattern matches nothing, which is most often a typing error
     */
    public static SortedSet<String> select(Collection<String> names, List<String> patterns, String what, String hint) {
        SortedSet<String> selected = new TreeSet<>(patterns.isEmpty() ? names : List.of());
        for (String pattern : patterns) {
            List<String> matches = names.stream()
                    .filter(name -> LinkSpec.Selection.matches(pattern, name))
                    .toList();
            if (matches.isEmpty()) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION, what + " matches " + pattern, hint);
            }
            selected.addAll(matches);
        }
        return selected;
    }

    /** Returns a link's mirror topics by name, as far as {@link #select} selects them. */
    public static SortedMap<String, TopicImage> mirrors(MetadataImage image, String link, List<String> patterns) {
        SortedMap<String, TopicImage> topics = new TreeMap<>();
        image.mirrorTopics(link).forEach(topic -> topics.put(topic.name(), topic));
        if (!patterns.isEmpty()) {
            String hint = "list its topics with varve mirror status " + link;
            topics.keySet().retainAll(select(topics.keySet(), patterns, "no mirror topic of link " + link, hint));
        }
        return topics;
    }

    public static List<NamedPartition> partitions(Collection<TopicImage> topics) {
        return topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(one -> new NamedPartition(topic.name(), one.partition())))
                .toList();
    }

    /** @throws BrokerException if the controller has refused a command, or would */
    public static void unlessRefused(Optional<MetadataError> refusal) {
        refusal.ifPresent(error -> {
            throw new BrokerException(BrokerException.errorOf(error, Outcome.OUTCOME_NOT_APPLIED));
        });
    }

    /** @throws BrokerException if there is no such link */
    public static MirrorLink require(MetadataImage image, String name) {
        return image.link(name)
                .orElseThrow(() -> new BrokerException(
                        BrokerException.errorOf(LinkCommands.unknown(name), Outcome.OUTCOME_NOT_APPLIED)));
    }
}
