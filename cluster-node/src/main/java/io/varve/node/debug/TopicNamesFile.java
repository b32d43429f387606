// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicsImage;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code topics} in a storage directory, which names the topics whose logs are there. A node never depends on it: it lets
 * {@code varve debug} find a topic by name without the metadata log. Each line is {@code ID=NAME PARTITIONS}, in the properties format
 * of {@link SmallFile}, version 1. <i>Thread-safe.</i>
 */
public final class TopicNamesFile {
    private static final Logger LOG = LoggerFactory.getLogger(TopicNamesFile.class);
    static final String NAME = "topics";
    private static final Pattern VALUE = Pattern.compile("(\\S+) (\\d{1,9})");

    private final FileStore files;
    private final Path directory;
    private Map<UUID, Topic> written = Map.of(); // guarded by this
    private boolean failing; // guarded by this

    /** A topic's name, and its number of partitions in the whole cluster. */
    public record Topic(String name, int partitions) {
        public static Topic of(TopicImage image) {
            return new Topic(image.name(), image.partitions().size());
        }
    }

    public TopicNamesFile(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /** Rewrites the file if the topics of these logs have changed. After a failure, the next call tries again. */
    public synchronized void update(Stream<LogId> logs, TopicsImage topics) {
        Map<UUID, Topic> current = new HashMap<>();
        logs.map(LogId::topicId)
                .distinct()
                .forEach(id -> topics.find(id).ifPresent(topic -> current.put(id, Topic.of(topic))));
        if (current.equals(written)) {
            return;
        }
        try {
            write(current);
            written = current;
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn(
                        "could not write {}, so varve debug may not find the newest topics by name: {}",
                        directory.resolve(NAME),
                        e.toString());
            }
            failing = true;
        }
    }

    private void write(Map<UUID, Topic> current) throws IOException {
        // A log that was set aside keeps its name for as long as its files exist.
        Set<UUID> onDisk = files.list(directory.resolve("logs")).stream()
                .flatMap(name -> StoredLog.idOf(name).stream())
                .map(LogId::topicId)
                .collect(Collectors.toSet());
        Map<UUID, Topic> all = read(files, directory);
        all.keySet().retainAll(onDisk);
        all.putAll(current);
        Map<String, String> lines = new TreeMap<>();
        all.forEach((id, topic) -> lines.put(DirectoryIdentity.idText(id), topic.name() + " " + topic.partitions()));
        SmallFile.replaceProperties(files, directory.resolve(NAME), lines);
    }

    /** Returns no names if the file is absent or damaged. */
    static Map<UUID, Topic> read(FileStore files, Path directory) throws IOException {
        Map<UUID, Topic> topics = new HashMap<>();
        try {
            SmallFile.readProperties(files, directory.resolve(NAME))
                    .orElse(Map.of())
                    .forEach((id, value) -> {
                        Matcher parts = VALUE.matcher(value);
                        if (parts.matches()) {
                            topics.put(
                                    DirectoryIdentity.parseId(id),
                                    new Topic(parts.group(1), Integer.parseInt(parts.group(2))));
                        }
                    });
        } catch (SmallFile.DamagedException e) {
            LOG.warn("ignoring {}: {}", directory.resolve(NAME), e.getMessage());
        }
        return topics;
    }
}
