// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.record.BatchHeader;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.SegmentDump;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournalDump;
import io.varve.storage.journal.JournaledBatch;
import io.varve.storage.segment.Checkpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the logs of a data directory that is not open, with the batches that only its journal has. Changes nothing and takes no lock,
 * and reads past damage. <i>Confined to one thread.</i>
 */
public final class DirectoryDump {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryDump.class);

    private final FileStore files;
    private final Map<LogId, Checkpoint> checkpoints;
    private final Function<LogId, List<JournaledBatch>> journal;

    /** Receives the batches of one log. */
    @FunctionalInterface
    public interface Visitor {
        /** @param batch one whole batch with a valid CRC */
        void visit(ByteBuffer batch) throws IOException;
    }

    private DirectoryDump(
            FileStore files, Map<LogId, Checkpoint> checkpoints, Function<LogId, List<JournaledBatch>> journal) {
        this.files = files;
        this.checkpoints = checkpoints;
        this.journal = journal;
    }

    /** The directory needs nothing but {@code logs}. Without {@code meta.properties} its journal cannot be read. */
    public static DirectoryDump of(FileStore files, Path directory) throws IOException {
        Path journal = directory.resolve("journal");
        return new DirectoryDump(
                files,
                new Checkpoints(files, directory).read().orElse(Map.of()),
                JournalDump.read(files, journal, directoryId(files, directory)));
    }

    private static UUID directoryId(FileStore files, Path directory) {
        try {
            return MetaFile.read(files, directory).directoryId();
        } catch (LogException e) {
            LOG.warn("{}; records that are only in the journal cannot be read", e.getMessage());
            return new UUID(0, 0);
        }
    }

    /** The offset below which records were deleted. The first batches may still contain such records. */
    public long logStartOffset(LogId id) {
        return checkpoints.getOrDefault(id, Checkpoint.NONE).logStartOffset();
    }

    /**
     * Visits each readable batch of a log once, in offset order.
     *
     * @param folder the directory that contains the log's segments
     * @return the offsets that cannot be read, such as {@code offsets 10 to 19}; empty if the log is complete
     */
    public List<String> read(LogId id, Path folder, Visitor visitor) throws IOException {
        // BASE-END.swap, of an interrupted compaction, sorts before the segments that it replaces.
        List<String> segments = files.list(folder).stream()
                .filter(name -> name.matches("\\d{20}(\\.log|-\\d{20}\\.swap)"))
                .sorted()
                .toList();
        long first = segments.isEmpty() ? 0 : Long.parseLong(segments.get(0).substring(0, 20));
        Walk walk = new Walk(journaled(id, folder), visitor, Math.max(first, logStartOffset(id)));
        for (String segment : segments) {
            walk.segment(folder.resolve(segment));
        }
        return walk.finish(checkpoints.getOrDefault(id, Checkpoint.NONE).recoveryPoint());
    }

    /** Returns the log's batches in the journal, and those that recovery has copied from there because the log is damaged. */
    private List<JournaledBatch> journaled(LogId id, Path folder) throws IOException {
        List<JournaledBatch> batches = new ArrayList<>(journal.apply(id));
        for (String name : files.list(folder)) {
            if (name.endsWith(".salvaged")) {
                Path file = folder.resolve(name);
                SegmentDump.read(
                        files,
                        file,
                        batch -> batches.add(new JournaledBatch(
                                batch.baseOffset(),
                                file,
                                batch.position(),
                                (int) batch.sizeBytes(),
                                BatchHeader.crc(batch.header(), 0),
                                true)));
            }
        }
        batches.sort(Comparator.comparingLong(JournaledBatch::baseOffset));
        return batches;
    }

    /** One pass over a log. Offsets are dense (I9), so every gap is a loss. */
    private final class Walk {
        private final Deque<JournaledBatch> batches;
        private final Visitor visitor;
        private final List<String> lost = new ArrayList<>();
        private long nextOffset;
        private boolean endsInDamage;

        Walk(List<JournaledBatch> batches, Visitor visitor, long startOffset) {
            this.batches = new ArrayDeque<>(batches);
            this.visitor = visitor;
            this.nextOffset = startOffset;
        }

        void segment(Path segment) throws IOException {
            try (StoreFile file = files.open(segment, FileStore.Mode.READ)) {
                SegmentDump.read(files, segment, batch -> {
                    try {
                        take(file, batch);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }

        private void take(StoreFile file, SegmentDump.Batch batch) throws IOException {
            if (batch.problem().isPresent()) {
                endsInDamage |= batch.header().getInt(BatchHeader.LENGTH_AT) != 0;
                return;
            }
            takeFromJournal(batch.baseOffset());
            ByteBuffer bytes = ByteBuffer.allocate((int) batch.sizeBytes());
            file.read(bytes, batch.position());
            visit(bytes.flip());
        }

        private void takeFromJournal(long endOffset) throws IOException {
            while (!batches.isEmpty() && batches.getFirst().baseOffset() < endOffset) {
                JournaledBatch piece = batches.removeFirst();
                if (piece.baseOffset() < nextOffset) {
                    continue;
                }
                ByteBuffer bytes = piece.readIntact(files);
                if (bytes != null) {
                    visit(bytes);
                } else {
                    endsInDamage |= piece.proven();
                }
            }
        }

        private void visit(ByteBuffer batch) throws IOException {
            if (BatchHeader.nextOffset(batch, 0) > nextOffset) {
                recordLossUpTo(BatchHeader.baseOffset(batch, 0));
                nextOffset = BatchHeader.nextOffset(batch, 0);
                endsInDamage = false;
                visitor.visit(batch);
            }
        }

        private void recordLossUpTo(long endOffset) {
            if (endOffset > nextOffset) {
                lost.add("offsets " + nextOffset + " to " + (endOffset - 1));
            }
        }

        List<String> finish(long recoveryPoint) throws IOException {
            takeFromJournal(Long.MAX_VALUE);
            if (endsInDamage) {
                lost.add("offsets from " + nextOffset + " on");
            } else {
                recordLossUpTo(recoveryPoint);
            }
            return lost;
        }
    }
}
