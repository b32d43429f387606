// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.storage.Damage;
import io.varve.storage.EpochEntry;
import io.varve.storage.StorageCheck;
import io.varve.storage.StorageCheck.Finding;
import io.varve.storage.StorageCheck.Severity;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.AbortedFileFormat;
import io.varve.storage.segment.BatchScan;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.DamageMark;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.ProducerSnapshots;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentIndex;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.compaction.CompactionFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Checks every file of one log, without changing any. It distinguishes damage from a torn write in the same way as {@code LogRecovery}.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class LogCheck {
    private static final String REMEDY_FROM_REPLICA =
            "if other replicas exist, the running node repairs this one once a read or the scrub finds the damage; otherwise restore the file";
    private static final String REMEDY_REBUILD = "the next start or the scrub rebuilds it";

    private final FileStore files;
    private final Path log;
    private final StorageCheck check;
    private final @Nullable Checkpoint checkpoint;
    private EpochChain chain;
    private boolean chainIsKnown;

    /**
     * @param chain null if it is unknown, in which case the only check of epochs is that they do not decrease
     * @param checkpoint null if it is unknown
     */
    public LogCheck(
            FileStore files,
            Path log,
            @Nullable EpochChain chain,
            @Nullable Checkpoint checkpoint,
            StorageCheck check) {
        this.files = files;
        this.log = log;
        this.check = check;
        this.checkpoint = checkpoint;
        this.chain = chain == null ? EpochChain.EMPTY : chain;
        this.chainIsKnown = chain != null;
    }

    public void run() throws IOException {
        List<String> names = files.isDirectory(log) ? files.list(log) : List.of();
        List<Long> bases = new ArrayList<>();
        for (String name : names) {
            OptionalLong base = SegmentNames.offset(name, SegmentNames.LOG);
            base.ifPresent(bases::add);
            checkOtherFile(name, base.isPresent());
        }
        DamageMark.read(files, log).ifPresent(this::reportMark);
        while (checkpoint != null && bases.size() > 1 && bases.get(1) <= checkpoint.logStartOffset()) {
            bases.remove(0); // a crash interrupted its deletion, which the next start completes
        }
        if (!chainIsKnown) {
            chain = chainOf(bases);
        }
        long end = checkSegments(bases);
        if (checkpoint != null && !checkpoint.isReset() && end < durableEnd()) {
            damaged(
                    log,
                    -1,
                    end,
                    "the log ends at offset " + end + ", but it was durable up to offset " + durableEnd());
        }
    }

    private long durableEnd() {
        return checkpoint == null ? 0 : checkpoint.recoveryPoint();
    }

    private void reportMark(Damage mark) {
        damaged(log.resolve(DamageMark.NAME), -1, mark.offset(), "the log is marked as damaged: " + mark.detail());
    }

    private void checkOtherFile(String name, boolean segment) throws IOException {
        boolean index = SegmentNames.offset(name, SegmentNames.INDEX).isPresent()
                || SegmentNames.offset(name, SegmentNames.TIME_INDEX).isPresent(); // checked with their segment
        OptionalLong snapshot = SegmentNames.offset(name, SegmentNames.PRODUCERS);
        if (snapshot.isPresent()) {
            Path path = log.resolve(name);
            check.read(size(path), 0);
            if (ProducerSnapshots.isIntact(files, path)) {
                return;
            }
            long end = snapshot.getAsLong();
            if (checkpoint != null && end > 0 && end == checkpoint.logStartOffset()) {
                damaged(path, -1, end, "the producer snapshot cannot be read, and " + ProducerSnapshots.IRREPLACEABLE);
            } else {
                rebuilt(
                        path,
                        "the producer snapshot cannot be read",
                        "the producer state is rebuilt from an older snapshot and a longer replay");
            }
        } else if (SegmentNames.offset(name, SegmentNames.ABORTED).isPresent()) {
            checkAbortedFile(
                    log.resolve(name),
                    SegmentNames.offset(name, SegmentNames.ABORTED).getAsLong());
        } else if (name.equals(CompactionFile.NAME)) {
            if (!CompactionFile.isIntact(files, log.resolve(name))) {
                rebuilt(
                        log.resolve(name),
                        "the progress of compaction cannot be read",
                        "the next compaction pass rewrites it");
            }
        } else if (name.equals(CompactionFile.MARKER)) {
            Path progress = log.resolve(CompactionFile.NAME);
            if (!files.exists(progress)) {
                rebuilt(progress, "the progress of compaction is missing", "the next compaction pass rewrites it");
            }
        } else if (!segment
                && !index
                && !name.equals(DamageMark.NAME)
                && !name.equals(LogHoles.NAME)
                && !KeptFiles.isKept(name)) {
            check.found(new Finding(
                    log.resolve(name),
                    Severity.NOTE,
                    -1,
                    -1,
                    "the file does not belong to a log or is incomplete",
                    "the node ignores it"));
        }
    }

    private void checkAbortedFile(Path path, long endOffset) throws IOException {
        check.read(size(path), 0);
        if (!AbortedFileFormat.isIntact(files, path, endOffset)) {
            rebuilt(
                    path,
                    "the list of aborted transactions cannot be read",
                    "the node rebuilds it from the log when a consumer needs it");
        }
    }

    private long size(Path path) throws IOException {
        try (StoreFile file = files.open(path, FileStore.Mode.READ)) {
            return file.size();
        }
    }

    private long checkSegments(List<Long> bases) throws IOException {
        long next = checkpoint == null ? 0 : checkpoint.logStartOffset();
        if (bases.isEmpty()) {
            return next;
        }
        if (checkpoint != null && bases.get(0) > next) {
            damaged(
                    log,
                    -1,
                    next,
                    "the first segment begins at offset " + bases.get(0) + ", but the log start offset is " + next);
        }
        for (int i = 0; i < bases.size(); i++) {
            boolean last = i + 1 == bases.size();
            next = segment(bases.get(i), last ? -1 : bases.get(i + 1));
        }
        return next;
    }

    /**
     * Checks one segment, and returns the offset at which the log continues.
     *
     * @param until the base offset of the next segment, or a negative number for the last segment
     */
    private long segment(long base, long until) throws IOException {
        Segment segment = new Segment(files, log, base);
        try (StoreFile file = files.open(segment.path(), FileStore.Mode.READ)) {
            long size = file.size();
            long batches = 0;
            try (BatchScan scan = new BatchScan(file, 0, size, base, Integer.MAX_VALUE, chain)) {
                while (scan.next()) {
                    scan.step();
                    batches++;
                }
                check.read(size, batches);
                String problem = scan.problem();
                if (problem != null && until < 0 && scan.offset() >= durableEnd()) {
                    reportTornTail(segment, size, scan, problem);
                } else if (problem != null) {
                    damaged(segment.path(), scan.position(), scan.offset(), problem);
                } else if (until >= 0 && scan.offset() != until) {
                    damaged(
                            segment.path(),
                            scan.position(),
                            scan.offset(),
                            "the segment ends at offset " + scan.offset() + ", but the next segment begins at "
                                    + until);
                }
                index(segment, scan.offset(), size, until >= 0 && problem == null);
                return until >= 0 ? until : scan.offset();
            }
        }
    }

    private void reportTornTail(Segment segment, long size, BatchScan scan, String problem) throws IOException {
        String what = scan.onlyZerosFollow()
                ? "the segment ends with " + (size - scan.position()) + " zero bytes"
                : "the end is torn: " + problem;
        check.found(new Finding(
                segment.path(), Severity.NOTE, scan.position(), scan.offset(), what, "the next start truncates it"));
    }

    private void index(Segment segment, long endOffset, long size, boolean sealed) throws IOException {
        for (SegmentIndex.Problem problem : segment.index().problems(endOffset, size, sealed)) {
            if (problem.damaged()) {
                rebuilt(problem.file(), problem.what(), REMEDY_REBUILD);
            } else {
                check.found(new Finding(problem.file(), Severity.NOTE, -1, -1, problem.what(), REMEDY_REBUILD));
            }
        }
    }

    private EpochChain chainOf(List<Long> bases) throws IOException {
        EpochChain built = EpochChain.EMPTY;
        for (long base : bases) {
            Path path = new Segment(files, log, base).path();
            try (StoreFile file = files.open(path, FileStore.Mode.READ)) {
                HeaderWalk walk = new HeaderWalk(file, 0, file.size(), base);
                while (walk.next()) {
                    if (walk.leaderEpoch() > built.lastEpoch()) {
                        built = built.with(new EpochEntry(walk.leaderEpoch(), walk.offset()));
                    }
                    walk.step();
                }
            }
        }
        return built;
    }

    private void damaged(Path file, long position, long offset, String problem) {
        check.found(new Finding(file, Severity.DAMAGED, position, offset, problem, REMEDY_FROM_REPLICA));
    }

    private void rebuilt(Path file, String problem, String remedy) {
        check.found(new Finding(file, Severity.REBUILT, -1, -1, problem, remedy));
    }
}
