// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.StoredMetadata;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The logs of one topic in the storage directories of one or more nodes. <i>Immutable.</i>
 *
 * @param known null if none of the directories has the topic's name
 * @param logs sorted by partition; a partition can have several
 */
public record StoredTopic(String id, TopicNamesFile.@Nullable Topic known, List<StoredLog> logs) {
    private static final FileStore FILES = new RealFiles();

    /** Returns whether this is a storage directory or a Raft directory, rather than the folder of one log. */
    public static boolean isNodeDirectory(Path path) {
        return Files.isDirectory(path.resolve("logs")) || Files.exists(path.resolve("meta.properties"));
    }

    /** Finds the topics in these directories, sorted by name. A name that one directory has is used for the logs of all. */
    public static List<StoredTopic> in(List<Path> directories) throws IOException {
        Map<UUID, List<StoredLog>> logs = new HashMap<>();
        Map<UUID, TopicNamesFile.Topic> names = new HashMap<>();
        for (Path directory : directories) {
            TopicNamesFile.read(FILES, directory).forEach((id, topic) -> names.merge(id, topic, StoredTopic::newer));
            Path folders = directory.resolve("logs");
            for (String name : Files.isDirectory(folders) ? FILES.list(folders) : List.<String>of()) {
                StoredLog.idOf(name)
                        .ifPresent(id -> logs.computeIfAbsent(id.topicId(), topic -> new ArrayList<>())
                                .add(new StoredLog(id, directory, folders.resolve(name))));
            }
        }
        for (Path directory : directories) {
            if (!names.keySet().containsAll(logs.keySet())) {
                inMetadataLog(directory)
                        .forEach(topic -> names.merge(topic.id(), TopicNamesFile.Topic.of(topic), StoredTopic::newer));
            }
        }
        return logs.entrySet().stream()
                .map(topic -> new StoredTopic(
                        DirectoryIdentity.idText(topic.getKey()),
                        names.get(topic.getKey()),
                        topic.getValue().stream()
                                .sorted(Comparator.comparing(StoredLog::id))
                                .toList()))
                .sorted(Comparator.comparing(StoredTopic::label).thenComparing(StoredTopic::id))
                .toList();
    }

    /** A topic only gains partitions. */
    private static TopicNamesFile.Topic newer(TopicNamesFile.Topic one, TopicNamesFile.Topic other) {
        return one.partitions() >= other.partitions() ? one : other;
    }

    /** Earlier releases wrote no file of names, so only a voter's metadata log has them. */
    private static Collection<TopicImage> inMetadataLog(Path directory) throws IOException {
        try {
            Path raft = Files.exists(directory.resolve("logs")) ? directory.resolve("raft") : directory;
            return StoredMetadata.read(raft).topics().all();
        } catch (RaftStartException damaged) {
            return List.of();
        }
    }

    /** Returns the name, or the id if the name is unknown. */
    public String label() {
        return known == null ? id : known.name();
    }

    /** Returns all logs by partition, except for the partitions that have only stray logs. */
    public SortedMap<Integer, List<StoredLog>> copies() {
        SortedMap<Integer, List<StoredLog>> copies = logs.stream()
                .collect(Collectors.groupingBy(log -> log.id().partition(), TreeMap::new, Collectors.toList()));
        copies.values().removeIf(some -> some.stream().allMatch(StoredLog::isStray));
        return copies;
    }

    /** Returns the logs that were not set aside, by partition. */
    public SortedMap<Integer, List<StoredLog>> partitions() {
        return logs.stream()
                .filter(log -> !log.isSetAside())
                .collect(Collectors.groupingBy(log -> log.id().partition(), TreeMap::new, Collectors.toList()));
    }
}
