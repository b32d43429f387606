// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceMetadata;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** What the parts of a link's task share. */
record Task(String name, TaskSettings settings, Source source, TaskPort port) {
    /** @throws TaskFailure if the link has been deleted */
    MirrorLink link() {
        return port.image().link(name).orElseThrow(() -> TaskFailure.blocked("link " + name + " has been deleted"));
    }

    /** Returns the link's mirror topics by name. */
    SortedMap<String, TopicImage> mirrors() {
        return LinkDescriptions.mirrors(port.image(), name, List.of());
    }

    /** Returns whether the source's topic of the same name is another one than the mirror's. Without ids, that cannot be seen. */
    static boolean isRecreated(UUID sourceTopicId, SourceMetadata.Topic now) {
        return now.id() != null && !sourceTopicId.equals(TopicMode.NO_ID) && !sourceTopicId.equals(now.id());
    }

    /** Asks this cluster's leaders for one offset of each partition. */
    CompletableFuture<SortedMap<NamedPartition, Long>> offsets(
            Run run, Collection<NamedPartition> partitions, Source.OffsetKind kind) {
        List<NamedPartition> asked = List.copyOf(partitions);
        return run.local(port.offsets(asked, kind)).thenApply(found -> byPartition(asked, found));
    }

    static SortedMap<NamedPartition, Long> byPartition(List<NamedPartition> partitions, List<Long> offsets) {
        SortedMap<NamedPartition, Long> all = new TreeMap<>();
        IntStream.range(0, partitions.size()).forEach(i -> all.put(partitions.get(i), offsets.get(i)));
        return all;
    }
}
