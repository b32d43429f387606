// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournalDump;
import io.varve.storage.journal.JournaledBatch;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.repair.SegmentSalvage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Where one copy of a log, live or set aside, has intact batches. It only reads, and takes no lock. <i>Confined to one thread.</i> */
public final class LogCopy {
    private static final Logger LOG = LoggerFactory.getLogger(LogCopy.class);

    final Path folder;
    final boolean isLive;

    /** The checkpoint of the directory's live log, whose start offset also applies to the copies that it has replaced. */
    final @Nullable Checkpoint checkpoint;

    /** The leader epochs, also of damaged ranges; empty if they are unknown. */
    final List<EpochEntry> chain;

    /** Disjoint ranges, by their first offset. */
    final NavigableMap<Long, Run> runs = new TreeMap<>();

    /** The CRCs in the headers of damaged batches, by base offset. */
    final Map<Long, Integer> damagedCrcs = new HashMap<>();

    long firstOffset;
    long tombstoneHorizon;
    boolean endsInDamage;

    private final FileStore files;
    private final List<Run> found = new ArrayList<>();
    private long damagedAfterOffset = -1;
    private boolean wasCorrected;

    /** Receives the batches of one log. */
    @FunctionalInterface
    public interface Visitor {
        /** @param batch one whole batch with a valid CRC */
        void visit(ByteBuffer batch) throws IOException;
    }

    /** Consecutive intact batches of one leader epoch in one file. */
    record Run(long baseOffset, long endOffset, int epoch, Path file, long position, long endPosition, int batches) {}

    /** The files that the logs of a storage directory share. Only {@code logs} must exist. */
    public static final class Directory {
        private final FileStore files;
        private final Path path;
        private final Map<LogId, Checkpoint> checkpoints;
        private final Function<LogId, List<JournaledBatch>> journal;
        private final EpochFile epochs;

        public Directory(FileStore files, Path path) throws IOException {
            this.files = files;
            this.path = path;
            checkpoints = new Checkpoints(files, path).read().orElse(Map.of());
            journal = JournalDump.read(files, path.resolve("journal"), directoryId());
            epochs = EpochFile.inspect(files, path.resolve("epochs"));
        }

        private UUID directoryId() {
            try {
                return MetaFile.read(files, path).directoryId();
            } catch (LogException e) {
                LOG.warn("{}; records that are only in the journal cannot be read", e.getMessage());
                return new UUID(0, 0);
            }
        }

        /** Verifies every batch of the copy in {@code folder}. */
        public LogCopy read(LogId id, Path folder) throws IOException {
            boolean isLive = folder.endsWith(id.toString());
            LogCopy copy = new LogCopy(
                    files,
                    folder,
                    isLive,
                    checkpoints.get(id),
                    isLive ? epochs.chain(id).entries() : List.of());
            copy.scan(isLive ? journal.apply(id) : List.of());
            return copy;
        }
    }

    private LogCopy(
            FileStore files, Path folder, boolean isLive, @Nullable Checkpoint checkpoint, List<EpochEntry> chain) {
        this.files = files;
        this.folder = folder;
        this.isLive = isLive;
        this.checkpoint = checkpoint;
        this.chain = chain;
    }

    private void scan(List<JournaledBatch> journaled) throws IOException {
        // BASE-END.swap, of an interrupted compaction, sorts before the segments that it replaces.
        List<Path> segments = named("\\.log|-\\d{20}\\.swap");
        List<Path> spares = new ArrayList<>(named("(\\.\\d+)?\\.(salvaged|unreadable|tail)"));
        firstOffset = Stream.concat(segments.stream(), spares.stream())
                .mapToLong(LogCopy::baseOffset)
                .min()
                .orElse(0);
        for (int i = 0; i < segments.size(); i++) {
            // H9: a segment that was sealed at the recovery point can have batches beyond its end.
            Path segment = segments.get(i);
            boolean isSealed = i + 1 < segments.size() && segment.toString().endsWith(".log");
            long end = isSealed ? baseOffset(segments.get(i + 1)) : Long.MAX_VALUE;
            if (!scan(segment, batch -> BatchHeader.baseOffset(batch, 0) < end)) {
                spares.add(segment);
            }
        }
        for (JournaledBatch piece : journaled) {
            ByteBuffer batch = piece.readIntact(files);
            if (batch != null) {
                add(piece.file(), piece.position(), batch, false);
            } else if (piece.proven()) {
                damagedAfterOffset = Math.max(damagedAfterOffset, piece.baseOffset());
            }
        }
        found.sort(Comparator.comparingLong(Run::baseOffset));
        for (Run run : found) {
            if (run.endOffset > endOffset()) {
                runs.put(Math.max(run.baseOffset, endOffset()), run);
            }
        }
        tombstoneHorizon = Math.min(endOffset(), SegmentSalvage.tombstoneHorizon(files, folder));
        spares.forEach(this::fillGapsFrom);
        endsInDamage = damagedAfterOffset >= endOffset();
    }

    private List<Path> named(String suffixPattern) throws IOException {
        return files.list(folder).stream()
                .filter(name -> name.matches("\\d{20}(" + suffixPattern + ")"))
                .sorted()
                .map(folder::resolve)
                .toList();
    }

    private static long baseOffset(Path file) {
        return Long.parseLong(String.valueOf(file.getFileName()), 0, 20, 10);
    }

    /** Adds batches that the log no longer uses, and that it may have replaced with others. */
    private void fillGapsFrom(Path spare) {
        found.clear();
        try {
            scan(spare, this::fillsGap);
        } catch (IOException e) {
            LOG.warn("{} cannot be read: {}", spare, e.toString());
        }
        found.forEach(run -> runs.put(run.baseOffset, run));
    }

    private boolean fillsGap(ByteBuffer batch) {
        long base = BatchHeader.baseOffset(batch, 0);
        int epoch = BatchHeader.partitionLeaderEpoch(batch, 0);
        Map.Entry<Long, Run> before = runs.lowerEntry(BatchHeader.nextOffset(batch, 0));
        if (base < tombstoneHorizon || (before != null && before.getValue().endOffset > base)) { // H11
            return false;
        }
        int chained = EpochEntry.epochAt(chain, base);
        return chained > 0 ? epoch == chained : before == null || epoch >= before.getValue().epoch; // H2
    }

    /** Adds the file's intact batches that are wanted, and returns whether all were. */
    private boolean scan(Path file, Predicate<ByteBuffer> isWanted) throws IOException {
        var listener = new SegmentSalvage.Listener() {
            long nextOffset = baseOffset(file);
            boolean tookAll = true;

            @Override
            public void intact(long position, ByteBuffer batch, boolean isCorrected) {
                if (isWanted.test(batch)) {
                    add(file, position, batch, isCorrected);
                    nextOffset = BatchHeader.nextOffset(batch, 0);
                } else {
                    tookAll = false;
                }
            }

            @Override
            public void damaged(long offset, int crc) {
                damagedCrcs.putIfAbsent(offset, crc);
                damagedAfterOffset = Math.max(damagedAfterOffset, nextOffset);
            }
        };
        SegmentSalvage.read(files, file, listener);
        return listener.tookAll;
    }

    private void add(Path file, long position, ByteBuffer batch, boolean isCorrected) {
        long base = BatchHeader.baseOffset(batch, 0);
        long end = BatchHeader.nextOffset(batch, 0);
        // The epoch in the header is outside the CRC (H2).
        int chained = EpochEntry.epochAt(chain, base);
        int epoch = chained > 0 ? chained : BatchHeader.partitionLeaderEpoch(batch, 0);
        long endPosition = position + batch.limit();
        Run last = found.isEmpty() ? null : found.get(found.size() - 1);
        boolean isAlone = isCorrected || wasCorrected; // Such a run gives the size that the header does not.
        wasCorrected = isCorrected;
        if (!isAlone
                && last != null
                && last.endOffset == base
                && last.epoch == epoch
                && last.endPosition == position
                && last.file.equals(file)) {
            found.set(
                    found.size() - 1,
                    new Run(last.baseOffset, end, epoch, file, last.position, endPosition, last.batches + 1));
        } else {
            found.add(new Run(base, end, epoch, file, position, endPosition, 1));
        }
    }

    /** Returns the offset after the last intact batch. */
    long endOffset() {
        return runs.isEmpty() ? 0 : runs.lastEntry().getValue().endOffset;
    }

    /** Returns the offset up to which the copy was known to be durable. */
    long durableEndOffset() {
        return isLive && checkpoint != null ? checkpoint.recoveryPoint() : 0;
    }

    /** Returns the run that has this offset, if it is intact. */
    @Nullable
    Run runAt(long offset) {
        Map.Entry<Long, Run> entry = runs.floorEntry(offset);
        return entry != null && entry.getValue().endOffset > offset ? entry.getValue() : null;
    }

    /** Visits the batches of a run that have offsets in [{@code from}, {@code to}). */
    void read(Run run, long from, long to, Visitor visitor) throws IOException {
        try (StoreFile file = files.open(run.file, FileStore.Mode.READ)) {
            ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES);
            for (long at = run.position, offset = run.baseOffset; offset < Math.min(to, run.endOffset); ) {
                file.read(header.clear(), at);
                int size = run.batches == 1 ? (int) (run.endPosition - at) : BatchHeader.sizeInBytes(header, 0);
                if (BatchHeader.baseOffset(header, 0) != offset) {
                    throw changed(run);
                }
                if (BatchHeader.nextOffset(header, 0) > from) {
                    ByteBuffer batch = ByteBuffer.allocate(size);
                    file.read(batch, at);
                    batch.clear().putInt(BatchHeader.LENGTH_AT, size - BatchHeader.PREFIX_BYTES);
                    BatchHeader.assign(batch, 0, offset, run.epoch);
                    if (!BatchCheck.check(batch, 0, size, Integer.MAX_VALUE).isValid()) {
                        throw changed(run);
                    }
                    visitor.visit(batch);
                }
                at += size;
                offset = BatchHeader.nextOffset(header, 0);
            }
        }
    }

    private static IOException changed(Run run) {
        return new IOException(run.file + " changed while it was read; stop the node first");
    }
}
