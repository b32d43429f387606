// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.BatchHeader;
import io.varve.storage.Donation;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogSettings;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.BatchFinder;
import io.varve.storage.segment.BatchScan;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentIndex;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.compaction.CompactionFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads batches for a repair from files with this suffix, which no log in service uses (H5). It changes no file. <i>Immutable.</i> */
public record SetAsideLog(FileStore files, Path directory, String suffix) {
    /** Returns the segments of a log that a new copy has replaced. */
    public static SetAsideLog segmentsIn(FileStore files, Path directory) {
        return new SetAsideLog(files, directory, SegmentNames.LOG);
    }

    /** Returns each kind of {@link KeptFiles}. */
    public static List<SetAsideLog> keptIn(FileStore files, Path directory) {
        return KeptFiles.SUFFIXES.stream()
                .map(suffix -> new SetAsideLog(files, directory, suffix))
                .toList();
    }

    /** Works like {@link io.varve.storage.LogRepair#donate}. */
    public Optional<Donation> donate(long offset, long endOffset, int leaderEpoch, int maxBytes) throws IOException {
        List<String> names = files.exists(directory) ? files.list(directory) : List.of();
        for (int i = names.size() - 1; i >= 0; i--) {
            long base = SegmentNames.keptOffset(names.get(i), suffix).orElse(Long.MAX_VALUE);
            if (base <= offset) {
                Optional<Donation> found = donate(names.get(i), base, offset, endOffset, leaderEpoch, maxBytes);
                if (found.isPresent() || suffix.equals(SegmentNames.LOG)) { // Only kept files overlap.
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Donation> donate(
            String name, long base, long offset, long endOffset, int leaderEpoch, int maxBytes) throws IOException {
        // H11: before the batches, because a directory that is deleted in between would pass for uncompacted.
        long compactedEnd = CompactionFile.read(files, directory).changedEndOffset();
        Segment segment = new Segment(files, directory, base);
        EpochChain chain = EpochChain.EMPTY.with(new EpochEntry(leaderEpoch, 0));
        ByteArrayOutputStream found = new ByteArrayOutputStream();
        try (StoreFile file = TolerantFile.open(files, directory.resolve(name))) {
            HeaderWalk walk = find(segment, file, offset);
            int maxBatchBytes = LogSettings.DEFAULT.maxBatchBytes();
            try (BatchScan scan =
                    new BatchScan(file, walk.position(), file.size(), walk.offset(), maxBatchBytes, chain)) {
                while (walk.problem() == null && found.size() < maxBytes && scan.offset() < endOffset && scan.next()) {
                    byte[] batch = new byte[BatchHeader.sizeInBytes(scan.batch(), scan.at())];
                    scan.batch().get(scan.at(), batch);
                    found.writeBytes(batch);
                    scan.step();
                }
            }
        }
        return found.size() == 0
                ? Optional.empty()
                : Optional.of(new Donation(ByteBuffer.wrap(found.toByteArray()), compactedEnd));
    }

    private HeaderWalk find(Segment segment, StoreFile file, long offset) throws IOException {
        segment.index().openDamaged();
        IndexEntry first = new IndexEntry(segment.baseOffset(), 0, SegmentIndex.NO_TIMESTAMP);
        IndexEntry from = segment.index().entries().stream()
                .filter(entry -> entry.offset() <= offset)
                .reduce(first, (before, next) -> next);
        HeaderWalk walk = BatchFinder.walk(file, file.size(), from, offset);
        // The index of a kept file belongs to its replacement, which may have other positions.
        boolean isMisled = walk.previousPosition() < 0 && !walk.next() && !suffix.equals(SegmentNames.LOG);
        return isMisled ? BatchFinder.walk(file, file.size(), first, offset) : walk;
    }
}
