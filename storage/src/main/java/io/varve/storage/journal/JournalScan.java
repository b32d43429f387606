// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the journal that the previous process left, and lists each log's batches in order, without those that were truncated. It only
 * locates the batches; the caller must verify them.
 *
 * <p>A reused file still contains stale groups. The floor in the newest group tells from which sequence on all groups must be present.
 *
 * <p><i>Confined to one thread.</i>
 */
final class JournalScan {
    private static final Logger LOG = LoggerFactory.getLogger(JournalScan.class);

    private record Group(Path file, long position, ByteBuffer header) {
        long endPosition() {
            long end = position + header.capacity();
            for (int i = 0; i < count(); i++) {
                end += Math.max(0, GroupFormat.entry(header, i).sizeBytes()); // a truncation has no batch
            }
            return end;
        }

        int count() {
            return header.getInt(GroupFormat.COUNT_AT);
        }

        long sequence() {
            return header.getLong(GroupFormat.SEQUENCE_AT);
        }
    }

    private final FileStore files;
    private final UUID directoryId;
    private final TreeMap<Long, Group> groups = new TreeMap<>();
    private final Map<LogId, List<JournaledBatch>> batches = new TreeMap<>();
    private boolean damaged;

    JournalScan(FileStore files, UUID directoryId) {
        this.files = files;
        this.directoryId = directoryId;
    }

    void read(List<Path> paths) throws IOException {
        for (Path path : paths) {
            collect(path);
        }
        if (groups.isEmpty()) {
            return;
        }
        Group last = groups.lastEntry().getValue();
        ArrayDeque<Group> chain = new ArrayDeque<>(); // built backwards: each group names its predecessor
        chain.push(last);
        long floor = last.header().getLong(GroupFormat.FLOOR_AT);
        long previous = last.header().getLong(GroupFormat.PREVIOUS_AT);
        while (previous >= floor && !damaged) {
            Group group = groups.get(previous);
            if (group == null) {
                LOG.error("journal group {} is damaged, and all groups from {} on are needed", previous, floor);
                damaged = true;
            } else {
                chain.push(group);
                previous = group.header().getLong(GroupFormat.PREVIOUS_AT);
            }
        }
        for (Group group : chain) {
            take(group, group != last);
        }
        groups.clear();
    }

    /** Returns the log's batches in offset order. */
    List<JournaledBatch> of(LogId id) {
        return batches.getOrDefault(id, List.of());
    }

    /** Returns whether a required group is missing. It is unknown which logs had batches in it. */
    boolean damaged() {
        return damaged;
    }

    private void collect(Path path) throws IOException {
        try (StoreFile file = files.open(path, FileStore.Mode.READ)) {
            long size = file.size();
            long position = 0;
            while (position < size) {
                Group group = groupAt(path, file, position, size);
                if (group == null) {
                    position += GroupFormat.BLOCK_BYTES;
                } else {
                    groups.put(group.sequence(), group);
                    position = GroupFormat.aligned(group.endPosition());
                }
            }
        }
    }

    private @Nullable Group groupAt(Path path, StoreFile file, long position, long size) throws IOException {
        ByteBuffer start = ByteBuffer.allocate(GroupFormat.ENTRIES_AT);
        file.read(start, position);
        int count = start.hasRemaining() ? -1 : start.getInt(GroupFormat.COUNT_AT);
        if (start.getInt(0) != GroupFormat.GROUP_MAGIC || count < 0 || count > GroupFormat.MAX_ENTRIES) {
            return null;
        }
        int headerBytes = GroupFormat.ENTRIES_AT + count * GroupFormat.ENTRY_BYTES;
        if (position + headerBytes > size) {
            return null;
        }
        ByteBuffer header = ByteBuffer.allocate(headerBytes);
        file.read(header, position);
        boolean whole =
                !header.hasRemaining() && header.getInt(GroupFormat.CRC_AT) == GroupFormat.crc(directoryId, header);
        return whole ? new Group(path, position, header) : null;
    }

    /** Applies a group's entries. {@code proven} means that a later group exists, which proves that this one was flushed. */
    private void take(Group group, boolean proven) {
        long at = group.position() + group.header().capacity();
        for (int i = 0; i < group.count(); i++) {
            GroupFormat.Entry entry = GroupFormat.entry(group.header(), i);
            List<JournaledBatch> all = batches.computeIfAbsent(entry.log(), id -> new ArrayList<>());
            if (entry.sizeBytes() == GroupFormat.TRUNCATION) {
                all.removeIf(batch -> batch.baseOffset() >= entry.offset());
            } else {
                all.add(new JournaledBatch(entry.offset(), group.file(), at, entry.sizeBytes(), entry.crc(), proven));
                at += entry.sizeBytes();
            }
        }
    }
}
