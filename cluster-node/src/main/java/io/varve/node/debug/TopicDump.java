// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.record.BatchHeader;
import io.varve.storage.directory.DirectoryDump;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Prints one topic from the storage directories of one or more nodes, each partition once. Only reads. <i>Confined to one thread.</i> */
public final class TopicDump {
    private final RecordDump records;
    private final Map<Path, DirectoryDump> directories = new HashMap<>();

    /** How far a replica got. Of two replicas, the one with the later leader epoch has everything that was committed in the other. */
    private static final class Reach {
        static final Comparator<Reach> ORDER = Comparator.<Reach>comparingInt(reach -> reach.leaderEpoch)
                .thenComparingLong(reach -> reach.endOffset)
                .thenComparing(reach -> reach.complete);

        int leaderEpoch = -1;
        long endOffset;
        boolean complete;
    }

    public TopicDump(RecordDump records) {
        this.records = records;
    }

    /** Returns one line for each range of offsets that could not be read. */
    public List<String> print(StoredTopic topic) throws IOException {
        List<String> lost = new ArrayList<>();
        String name = topic.known() == null ? null : topic.label();
        for (List<StoredLog> replicas : topic.partitions().values()) {
            StoredLog log = replicas.size() == 1 ? replicas.get(0) : furthest(replicas);
            DirectoryDump directory = directory(log);
            var origin =
                    new RecordDump.Origin(log.id().toString(), name, log.id().partition());
            Set<String> unreadable = new LinkedHashSet<>();
            records.print(
                    origin,
                    visitor -> unreadable.addAll(directory.read(log.id(), log.folder(), visitor)),
                    directory.logStartOffset(log.id()));
            unreadable.forEach(range -> lost.add("partition %d: %s could not be read from %s"
                    .formatted(log.id().partition(), range, log.folder())));
        }
        return lost;
    }

    private StoredLog furthest(List<StoredLog> replicas) throws IOException {
        StoredLog best = replicas.get(0);
        Reach furthest = new Reach();
        for (StoredLog log : replicas) {
            Reach reach = new Reach();
            reach.complete = directory(log)
                    .read(log.id(), log.folder(), batch -> {
                        reach.leaderEpoch = BatchHeader.partitionLeaderEpoch(batch, 0);
                        reach.endOffset = BatchHeader.nextOffset(batch, 0);
                    })
                    .isEmpty();
            if (Reach.ORDER.compare(reach, furthest) > 0) {
                best = log;
                furthest = reach;
            }
        }
        return best;
    }

    private DirectoryDump directory(StoredLog log) throws IOException {
        DirectoryDump known = directories.get(log.directory());
        if (known == null) {
            known = DirectoryDump.of(new RealFiles(), log.directory());
            directories.put(log.directory(), known);
        }
        return known;
    }
}
