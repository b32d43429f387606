// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceMetadata;
import io.varve.proto.v1.MirrorFinding;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** What the parts of a link's task share. */
record Task(String name, TaskSettings settings, Source source, TaskPort port) {
    /** @throws TaskFailure if the link has been deleted */
    MirrorLink link() {
        return port.image().link(name).orElseThrow(() -> TaskFailure.blocked("link " + name + " has been deleted"));
    }

    /** Returns the link's mirror topics by name. */
    SortedMap<String, TopicImage> mirrors() {
        SortedMap<String, TopicImage> topics = new TreeMap<>();
        port.image().mirrorTopics(name).forEach(topic -> topics.put(topic.name(), topic));
        return topics;
    }

    /** Returns whether the source's topic of the same name is another one than the mirror's. Without ids, that cannot be seen. */
    static boolean isRecreated(UUID sourceTopicId, SourceMetadata.Topic now) {
        return now.id() != null && !sourceTopicId.equals(TopicMode.NO_ID) && !sourceTopicId.equals(now.id());
    }

    static List<NamedPartition> partitions(Collection<TopicImage> topics) {
        return topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(one -> new NamedPartition(topic.name(), one.partition())))
                .toList();
    }

    static MirrorFinding finding(String reason, String subject, String message, String nextStep) {
        return MirrorFinding.newBuilder()
                .setReason(reason)
                .setSubject(subject)
                .setMessage(message)
                .setNextStep(nextStep)
                .build();
    }
}
