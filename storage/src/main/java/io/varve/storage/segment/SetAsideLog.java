// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchHeader;
import io.varve.storage.Donation;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogSettings;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** Reads batches for a repair from a log that a new copy has replaced (H5). It changes no file. <i>Immutable.</i> */
public record SetAsideLog(FileStore files, Path directory) {
    /** Works like {@link io.varve.storage.LogRepair#donate}. */
    public Optional<Donation> donate(long offset, long endOffset, int leaderEpoch, int maxBytes) throws IOException {
        Optional<Long> base = SegmentNames.offsets(files, directory, SegmentNames.LOG).stream()
                .filter(each -> each <= offset)
                .max(Long::compare);
        if (base.isEmpty()) {
            return Optional.empty();
        }
        Segment segment = new Segment(files, directory, base.get());
        EpochChain chain = EpochChain.EMPTY.with(new EpochEntry(leaderEpoch, 0));
        ByteArrayOutputStream found = new ByteArrayOutputStream();
        try (StoreFile file = TolerantFile.open(files, segment.path())) {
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
        long compactedEnd = CompactionFile.changedEndOffset(files, directory);
        return found.size() == 0
                ? Optional.empty()
                : Optional.of(new Donation(ByteBuffer.wrap(found.toByteArray()), compactedEnd));
    }

    private static HeaderWalk find(Segment segment, StoreFile file, long offset) throws IOException {
        segment.index().openDamaged();
        IndexEntry from = segment.index().entries().stream()
                .filter(entry -> entry.offset() <= offset)
                .reduce(new IndexEntry(segment.baseOffset(), 0, SegmentIndex.NO_TIMESTAMP), (before, next) -> next);
        return BatchFinder.walk(file, file.size(), from, offset);
    }
}
