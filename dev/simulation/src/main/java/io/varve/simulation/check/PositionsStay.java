// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.CommittedOffset;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A position that was answered as committed is committed, and every later coordinator finds it, or one that was committed after it. Only the member that
 * committed it may go back behind it. Each commit has words of its own: the member's id, a slash, a number.
 */
final class PositionsStay extends Invariant {
    private record Place(String group, String topic, int partition) {}

    /** Everything that was ever committed of one partition of a group. */
    private static final class History {
        final List<GroupRecord.Position> all = new ArrayList<>();
        /** By the epoch of the coordinator that answered: how much of it must be found from then on. */
        final NavigableMap<Integer, Integer> answered = new TreeMap<>();

        GroupRecord.@Nullable Stored last() {
            return all.isEmpty() ? null : all.get(all.size() - 1).stored();
        }

        /** The number of the newest one with these words, from 1; 0 if there is none. */
        int find(CommittedOffset position) {
            for (int i = all.size() - 1; i >= 0; i--) {
                GroupRecord.Stored stored = all.get(i).stored();
                if (stored == null
                        ? position.getOffset() < 0
                        : stored.offset() == position.getOffset()
                                && stored.metadata().equals(position.getMetadata())) {
                    return i + 1;
                }
            }
            return 0;
        }
    }

    private final Map<Place, History> histories = new HashMap<>();

    /** Topics whose deletion a forced recovery forgot. The deletion of their offsets may still be committed afterwards. */
    private final Set<UUID> revived = new HashSet<>();

    PositionsStay(Evidence evidence) {
        super("I29", evidence);
    }

    /** Where a group goes on reading; 0 if that is nowhere or in another topic of that name. */
    long last(String group, String topic, LogId id) {
        GroupRecord.Stored last = history(group, topic, id.partition()).last();
        return last == null || !last.topicId().equals(id.topicId()) ? 0 : last.offset();
    }

    private History history(String group, String topic, int partition) {
        return histories.computeIfAbsent(new Place(group, topic, partition), place -> new History());
    }

    @Override
    void grouped(PartitionTruth partition, List<GroupRecord> records) {
        for (GroupRecord record : records) {
            if (record instanceof GroupRecord.Position position) {
                History history = history(position.group(), position.topic(), position.partition());
                GroupRecord.Stored before = history.last();
                if (before != null) {
                    check(partition, before, position);
                }
                history.all.add(position);
            }
        }
    }

    @Override
    void rolledBack(MetadataImage survivor) {
        survivor.topics().all().stream()
                .map(TopicImage::id)
                .filter(id -> evidence.cluster.committed().topic(id).isEmpty())
                .forEach(revived::add);
    }

    @Override
    void groupCut(String group, List<GroupRecord> remaining) {
        histories.forEach((place, history) -> {
            if (place.group().equals(group)) {
                int kept = (int) remaining.stream()
                        .filter(record -> record instanceof GroupRecord.Position position
                                && place.equals(new Place(group, position.topic(), position.partition())))
                        .count();
                history.all.subList(kept, history.all.size()).clear();
                history.answered.replaceAll((epoch, needed) -> Math.min(needed, kept));
            }
        });
    }

    private void check(PartitionTruth partition, GroupRecord.Stored before, GroupRecord.Position position) {
        GroupRecord.Stored now = position.stored();
        if (now == null) {
            if (evidence.cluster.committed().topic(before.topicId()).isPresent()
                    && !revived.contains(before.topicId())) {
                fail(partition.id, "forgotten is " + before + " by " + position + ", although its topic is there");
            }
        } else if (now.topicId().equals(before.topicId())
                && now.offset() < before.offset()
                && !member(now).equals(member(before))) {
            fail(partition.id, "after " + before + " another member commits " + position);
        }
    }

    private static String member(GroupRecord.Stored stored) {
        return stored.metadata().substring(0, Math.max(0, stored.metadata().indexOf('/')));
    }

    @Override
    void positionsStored(int epoch, String group, List<CommittedOffset> results) {
        for (CommittedOffset result : results) {
            if (!result.hasError()) {
                History history = history(group, result.getTopic(), result.getPartition());
                int found = history.find(result);
                if (found == 0) {
                    fail(null, "group " + group + " is told that this is committed, and it is not: " + result);
                }
                history.answered.merge(epoch, found, Math::max);
                evidence.count("offset commits", 1);
            }
        }
    }

    @Override
    void begun(String group, LogId partition, CommittedOffset position) {
        History history = history(group, position.getTopic(), position.getPartition());
        int found = position.getOffset() < 0 ? 0 : history.find(position);
        GroupRecord.Stored stored =
                found == 0 ? null : history.all.get(found - 1).stored();
        // Whoever still reads a deleted topic finds nothing there, wherever it looks.
        boolean there = evidence.cluster.committed().topic(partition.topicId()).isPresent();
        if (there && stored != null && !stored.topicId().equals(partition.topicId())) {
            fail(partition, "group " + group + " goes on at " + stored + ", which is of an older topic of that name");
        }
    }

    @Override
    void positionsTold(int epoch, String group, List<CommittedOffset> positions) {
        for (CommittedOffset position : positions) {
            History history = history(group, position.getTopic(), position.getPartition());
            int needed = history.answered.headMap(epoch, true).values().stream()
                    .mapToInt(Integer::intValue)
                    .max()
                    .orElse(0);
            int found = history.find(position);
            if (found < needed || (found == 0 && position.getOffset() >= 0)) {
                fail(
                        null,
                        "group " + group + " is told in epoch " + epoch + " that it is at " + position
                                + "; answered as committed was "
                                + (needed == 0 ? "nothing" : history.all.get(needed - 1)));
            }
        }
    }
}
