// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import com.google.common.collect.Lists;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.link.CopiedConfigs;
import io.varve.mirror.link.TaskPort;
import io.varve.proto.v1.VerifyMirrorResponse;
import io.varve.queue.state.QueueProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Compares what a link copies besides records: partition counts, configs and the offsets of groups and queues. <i>Confined to its session's thread.</i> */
final class StateComparison {
    private static final int AT_ONCE = 200;
    private static final String WAIT =
            "the link copies changes every 10 s; if this one remains, see varve mirror status";

    private final SourceSession session;
    private final TaskPort local;
    private final SortedMap<String, TopicImage> topics;
    private final int maxBatchBytes;
    private int comparedGroups;

    StateComparison(SourceSession session, TaskPort local, SortedMap<String, TopicImage> topics, int maxBatchBytes) {
        this.session = session;
        this.local = local;
        this.topics = topics;
        this.maxBatchBytes = maxBatchBytes;
    }

    VerifyMirrorResponse.Builder run() {
        Lists.partition(List.copyOf(topics.values()), 5 * AT_ONCE).forEach(this::compareTopics);
        List<SourceGroup> groups = session.require(session.calls.groups());
        Answer<List<String>> configured = session.await(session.calls.configuredGroups());
        var isQueue = SourceGroup.areQueues(
                groups,
                configured.failedAs(SourceFailure.Reason.NOT_AUTHORIZED) ? List.of() : session.require(configured),
                session.link.spec().groups().literals().stream()
                        .distinct()
                        .collect(Collectors.toMap(name -> name, name -> true)));
        isQueue.keySet().stream()
                .filter(session.link::copiesGroup)
                .collect(Collectors.partitioningBy(isQueue::get))
                .forEach((areQueues, names) ->
                        Lists.partition(names, AT_ONCE).forEach(some -> compareGroups(some, areQueues)));
        return session.found().setGroups(comparedGroups);
    }

    private void compareTopics(List<TopicImage> some) {
        SourceMetadata metadata = session.require(
                session.calls.metadata(some.stream().map(TopicImage::name).toList()));
        List<TopicImage> present = new ArrayList<>();
        for (TopicImage topic : some) {
            SourceMetadata.Topic original = session.original(metadata, topic);
            if (original == null) {
                differs(
                        "TOPIC_MISSING",
                        topic,
                        "was deleted or recreated on the source",
                        "force its promotion, or delete it");
                continue;
            }
            present.add(topic);
            int theirs = original.partitions().size();
            if (theirs != topic.partitions().size()) {
                String problem = "has " + topic.partitions().size() + " partitions, but " + theirs + " on the source";
                differs("PARTITIONS_DIFFER", topic, problem, WAIT);
            }
        }
        Map<String, Answer<SourceConfigs>> configs = session.await(session.calls.configs(
                Source.ConfigKind.TOPIC, present.stream().map(TopicImage::name).toList()));
        present.forEach(topic -> compareConfigs(topic, session.require(configs, topic.name())));
    }

    private void compareConfigs(TopicImage topic, SourceConfigs source) {
        var spec = session.link.spec();
        CopiedConfigs copied = CopiedConfigs.of(
                source, spec.configs(), local.image().featureLevel(), CopiedConfigs.batchCap(topic, maxBatchBytes));
        for (String why : copied.refused().values()) {
            String message = "topic " + topic.name() + " lacks a config of the source: " + why;
            session.warnings.add("CONFIG_REFUSED", "topic=" + topic.name(), message, "");
        }
        SortedMap<String, String> wanted = MirrorConfigs.merge(topic, copied.values(), spec);
        TreeSet<String> names = new TreeSet<>(wanted.keySet());
        names.addAll(topic.configs().keySet());
        for (String name : names) {
            if (MirrorConfigs.isCopied(name)
                    && !Objects.equals(wanted.get(name), topic.configs().get(name))) {
                String problem = "has " + name + " = " + topic.configs().getOrDefault(name, "the default")
                        + ", but should have " + wanted.getOrDefault(name, "the default");
                differs("CONFIG_DIFFERS", topic, problem, WAIT);
            }
        }
    }

    private void differs(String reason, TopicImage topic, String problem, String nextStep) {
        session.differences.add(reason, "topic=" + topic.name(), "topic " + topic.name() + " " + problem, nextStep);
    }

    /** The local offsets are read first, so that a group that is running on the source can only seem behind. */
    private void compareGroups(List<String> names, boolean areQueues) {
        List<GroupOffsets> ours = session.await(areQueues ? local.readQueues(names) : local.readGroups(names));
        Map<String, Answer<List<GroupOffset>>> theirs = session.await(
                areQueues ? session.calls.shareStartOffsets(names) : session.calls.committedOffsets(names, false));
        for (GroupOffsets group : ours) {
            Answer<List<GroupOffset>> source = Objects.requireNonNull(theirs.get(group.group()));
            if (areQueues && source.failedAs(SourceFailure.Reason.UNSUPPORTED)) {
                continue; // A source without share groups has no queue of this name.
            }
            String name = (areQueues ? "queue " : "group ") + group.group();
            String problem = source.isOk() ? group.problem() : source.failure().message();
            if (problem.isEmpty()) {
                compareOffsets(name, group, source.value());
            } else {
                session.warnings.add(
                        "NOT_COMPARED", "group=" + group.group(), name + " could not be read: " + problem, "");
            }
        }
    }

    private void compareOffsets(String name, GroupOffsets group, List<GroupOffset> source) {
        String ahead = null;
        String behind = null;
        boolean readsMirrors = false;
        for (GroupOffset theirs : source) {
            if (!topics.containsKey(theirs.topic())) {
                continue;
            }
            readsMirrors = true;
            var partition = new NamedPartition(theirs.topic(), theirs.partition());
            GroupOffsets.Offset ours = group.offsets().get(partition);
            String both = name + " has " + (ours == null ? "no offset" : "offset " + ours.offset()) + " in partition "
                    + partition + ", but " + theirs.offset() + " on the source";
            QueueProgress progress = theirs.progress();
            String records = " records in partition " + partition;
            if (ours != null && ours.progress().isAheadOf(progress, theirs.offset())) {
                ahead = name + " has finished" + records + " that are unfinished on the source";
            } else if (ours == null || ours.offset() < theirs.offset()) {
                behind = behind == null ? both : behind;
            } else if (ours.offset() > theirs.offset() && !ours.isLogStart()) {
                ahead = ahead == null ? both : ahead;
            } else if (behind == null && !ours.progress().equals(progress)) {
                behind = name + " lacks the source's state of finished, delayed or failed" + records;
            }
        }
        if (readsMirrors) {
            comparedGroups++;
        }
        if (ahead != null) {
            String nextStep = "if it has moved to this cluster, run varve mirror promote " + session.link.name()
                    + " --group " + group.group() + " --force";
            session.differences.add("OFFSET_AHEAD", "group=" + group.group(), ahead, nextStep);
        } else if (behind != null) {
            session.warnings.add("BEHIND", "group=" + group.group(), behind, "");
        }
    }
}
