// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.MetadataMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Reads as much metadata as a voter's files still give, for tools. It takes no lock and changes nothing. Stateless. */
public final class StoredMetadata {
    /** @param index the last entry that it covers, which is after the image's if that entry holds no command */
    private record Snapshot(MetadataImage image, long index) {}

    private StoredMetadata() {}

    /**
     * Applies the log, committed or not and up to its first damage, to the newest snapshot that can be read.
     *
     * @return the empty image if this is not a voter's Raft directory
     */
    public static MetadataImage read(Path directory) throws IOException {
        Optional<Path> group =
                RaftDirectory.identity(directory).map(identity -> RaftDirectory.group(directory, identity));
        if (group.isEmpty() || !Files.isDirectory(group.get().resolve("current"))) {
            return MetadataImage.EMPTY;
        }
        Snapshot snapshot = newestSnapshot(group.get().resolve("sm"));
        MetadataImage image = snapshot.image();
        MetadataMachine machine = new MetadataMachine();
        long next = -1;
        for (LogSegmentFile segment : LogSegmentFile.in(group.get().resolve("current"))) {
            if (next >= 0 && segment.first() > Math.max(next, snapshot.index() + 1)) {
                break;
            }
            next = segment.first();
            for (LogEntryProto entry : SegmentScan.entries(segment, RatisProperties.MAX_ENTRY_BYTES)) {
                next++;
                if (entry.getIndex() > image.index() && entry.hasStateMachineLogEntry()) {
                    byte[] command =
                            entry.getStateMachineLogEntry().getLogData().toByteArray();
                    image = machine.apply(image, new ApplyContext(entry.getIndex(), entry.getTerm()), command)
                            .image();
                }
            }
        }
        return image;
    }

    private static Snapshot newestSnapshot(Path snapshots) throws IOException {
        Snapshot newest = new Snapshot(MetadataImage.EMPTY, -1);
        try (Stream<Path> files = Files.isDirectory(snapshots) ? Files.list(snapshots) : Stream.empty()) {
            for (Path file : files.toList()) {
                long index = LogTailCheck.indexOf(file);
                try {
                    if (index > newest.index()) {
                        newest = new Snapshot(SnapshotCodec.decode(Files.readAllBytes(file)), index);
                    }
                } catch (SnapshotCodec.SnapshotException damaged) {
                    continue; // An older snapshot and the log may still have the names.
                }
            }
        }
        return newest;
    }
}
