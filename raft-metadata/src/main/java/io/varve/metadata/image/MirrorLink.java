// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.PromotedGroupRecord;
import io.varve.metadata.image.MetadataRecord.PromotedTopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * A link that copies topics from another cluster. <i>Immutable.</i> Its mirror topics name it in their {@link TopicMode}.
 *
 * @param createdIndex the index of the command that created it, which tells it from an earlier link of the same name
 * @param version the index of the last command that altered, paused or resumed it, resumed one of its topics, or promoted something (X15)
 * @param sourceClusterId what every connection to the source must report (X3)
 * @param pause why the whole link is paused, as a sentence; empty while it runs
 * @param promotedTopics by name; an entry outlives its local topic, so that the link does not copy that topic again
 * @param promotedGroups the groups that the source no longer owns (X17)
 */
public record MirrorLink(
        String name,
        long createdIndex,
        long version,
        String sourceClusterId,
        LinkSpec spec,
        Optional<String> pause,
        PSortedMap<String, Promotion> promotedTopics,
        PSortedSet<String> promotedGroups,
        CopiedItems copied) {

    public static final int MAX_LINKS = 8;

    /** The limit for the partitions of a link's mirror topics and promoted topics together. */
    public static final int MAX_PARTITIONS = 10_000;

    public static final int MAX_GROUPS = 10_000;

    /** The limit in characters for the source's cluster id and the id of a promoted group. */
    public static final int MAX_ID_LENGTH = 512;

    /** The pause of every link after a recovery of the quorum (X14). It is stored, so its text must not change. */
    public static final String QUORUM_RECOVERED = "the metadata quorum was recovered and may have lost a promotion";

    /**
     * How a topic was promoted.
     *
     * @param endOffsets the final end offsets, by partition (X21); empty if they are unknown
     */
    public record Promotion(UUID sourceTopicId, List<Long> endOffsets, boolean forced, long promotedMillis) {
        public Promotion {
            endOffsets = List.copyOf(endOffsets);
        }
    }

    public boolean paused() {
        return pause.isPresent();
    }

    /** Returns whether the link copies the cluster state, which the promotion of any topic ends (X28). */
    public boolean followsCluster() {
        return spec.cluster() && promotedTopics.isEmpty();
    }

    /** Returns whether the link removes what it copied and the source no longer has (X27, X28). */
    public boolean prunes() {
        return (spec.cluster() || spec.prune()) && promotedTopics.isEmpty();
    }

    /** Returns whether the link should have a mirror of this source topic. */
    public boolean copiesTopic(String topic) {
        return spec.selectsTopic(topic) && !promotedTopics.containsKey(topic);
    }

    /** Returns whether the source owns this group's offsets for the link's mirror topics (X17). */
    public boolean copiesGroup(String group) {
        // Q13: without the progress of its redrives, a copied queue would repeat them.
        String queue = group.endsWith(".redrive") ? group.substring(0, group.lastIndexOf('.')) : group;
        return (spec.groups().contains(group) || spec.groups().contains(queue)) && !promotedGroups.contains(group);
    }

    /** Returns the partitions that count against {@link #MAX_PARTITIONS}. It visits every topic. */
    public long partitions(MetadataImage image) {
        long mirrored = image.mirrorTopics(name).stream()
                .mapToLong(topic -> topic.partitions().size())
                .sum();
        return mirrored
                + promotedTopics.values().stream()
                        .mapToLong(
                                promotion -> Math.max(1, promotion.endOffsets().size()))
                        .sum();
    }

    /** Returns the record that gives this link a new version and pause. */
    public LinkRecord record(long nextVersion, Optional<String> nextPause) {
        return new LinkRecord(name, createdIndex, nextVersion, sourceClusterId, spec, nextPause);
    }

    static MirrorLink of(LinkRecord link, Optional<MirrorLink> before) {
        return new MirrorLink(
                link.name(),
                link.createdIndex(),
                link.version(),
                link.sourceClusterId(),
                link.spec(),
                link.pause(),
                before.map(MirrorLink::promotedTopics).orElseGet(TreePMap::empty),
                before.map(MirrorLink::promotedGroups).orElseGet(TreePSet::empty),
                before.map(MirrorLink::copied).orElse(CopiedItems.NONE));
    }

    MirrorLink with(PSortedMap<String, Promotion> topics, PSortedSet<String> groups) {
        return new MirrorLink(name, createdIndex, version, sourceClusterId, spec, pause, topics, groups, copied);
    }

    MirrorLink with(CopiedRecord change) {
        return new MirrorLink(
                name,
                createdIndex,
                version,
                sourceClusterId,
                spec,
                pause,
                promotedTopics,
                promotedGroups,
                copied.with(change));
    }

    List<MetadataRecord> records() {
        var records = new ArrayList<MetadataRecord>();
        records.add(record(version, pause));
        promotedTopics.forEach((topic, promotion) -> records.add(new PromotedTopicRecord(name, topic, promotion)));
        promotedGroups.forEach(group -> records.add(new PromotedGroupRecord(name, group)));
        records.addAll(copied.records(name));
        return records;
    }
}
