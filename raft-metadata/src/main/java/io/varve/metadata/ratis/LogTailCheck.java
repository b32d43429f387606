// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.ratis.util.MD5FileUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the Raft log before Ratis does, which would cut it at the first entry that it cannot read, committed ones
 * too, and start as if nothing were missing; and which does not start at all on what an interruption leaves of its own
 * work with the files.
 *
 * <p>So this finishes that work, cuts what a power loss tore, and refuses what was damaged after it had been flushed
 * here. When it returns, all that is there is durable.
 */
final class LogTailCheck {

    private static final Logger LOG = LoggerFactory.getLogger(LogTailCheck.class);
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
    private static final long NONE = -1;

    private final RaftDirectory directory;
    private final int maxEntryLength;

    LogTailCheck(RaftDirectory directory, int maxEntryLength) {
        this.directory = directory;
        this.maxEntryLength = maxEntryLength;
    }

    /**
     * Returns the newest good snapshot, if there is one.
     *
     * @throws RaftStartException if this log must not be used
     */
    Optional<Path> run() throws IOException {
        MetaSnapshots.tidy(directory.snapshots());
        var bad = new ArrayList<Path>();
        var snapshot = newestSnapshot(bad);
        long snapshotIndex = snapshot.map(LogTailCheck::indexOf).orElse(NONE);
        var segments = withoutPurged(LogSegmentFile.in(directory.current()), snapshotIndex);
        if (segments.isEmpty() && snapshotIndex == NONE && !directory.firstStart()) {
            throw damaged(directory.current() + " contains no log and no valid snapshot");
        }
        long applied = applied();
        long next = NONE;
        for (int i = 0; i < segments.size(); i++) {
            var segment = segments.get(i);
            if (next != NONE && segment.first() != next) {
                throw damaged(segment.file() + ": entries " + next + " to " + (segment.first() - 1) + " are missing");
            }
            if (next == NONE && segment.first() > snapshotIndex + 1) {
                throw damaged("the log begins at entry " + segment.first()
                        + ", but the newest valid snapshot ends at entry " + snapshotIndex);
            }
            next = check(segment, i == segments.size() - 1, applied);
        }
        long end = Math.max(next, snapshotIndex + 1);
        for (var file : bad) {
            if (indexOf(file) >= end && Files.exists(md5(file))) {
                throw damaged(file + " is damaged, and neither the log nor another snapshot covers its entries");
            }
        }
        if (end <= applied) {
            throw damaged(directory.current() + " ends before entry " + end + ", but entries up to " + applied
                    + " had been applied");
        }
        for (var file : bad) {
            Files.move(file, file.resolveSibling(file.getFileName() + ".corrupt"));
        }
        settle(next <= snapshotIndex);
        return snapshot;
    }

    /**
     * The last entry that is known to have been flushed here; a configuration that was applied is at least the first.
     */
    private long applied() throws IOException {
        return Math.max(AppliedMark.read(directory.current().resolveSibling("")), directory.firstStart() ? NONE : 0);
    }

    /** A purge that a snapshot allowed was interrupted: of what it was to delete, anything may be left. */
    private static List<LogSegmentFile> withoutPurged(List<LogSegmentFile> segments, long snapshotIndex)
            throws IOException {
        int begin = 0;
        for (int i = 1; i < segments.size(); i++) {
            var before = segments.get(i - 1);
            boolean gap =
                    !before.isOpen() && before.last() + 1 < segments.get(i).first();
            if (gap && segments.get(i).first() <= snapshotIndex + 1) {
                begin = i;
            }
        }
        for (var purged : segments.subList(0, begin)) {
            purged.delete();
        }
        return segments.subList(begin, segments.size());
    }

    /** @return the entry after its last one */
    private long check(LogSegmentFile segment, boolean last, long applied) throws IOException {
        var scan = new SegmentScan(segment.file(), segment.first(), maxEntryLength);
        long next = scan.nextIndex();
        if (!segment.isOpen() && next > segment.last()) {
            return segment.last() + 1; // what may come behind, Ratis was cutting off
        }
        if (scan.damage().isEmpty()) {
            boolean cut = !segment.isOpen() && last && next > applied;
            if (cut || (segment.isOpen() && !last)) { // its new name is missing
                rename(segment, next);
            } else if (!segment.isOpen()) {
                throw damaged(segment.file() + ": entries from " + next + " are missing, in a part of the log that was"
                        + " complete");
            }
            return next;
        }
        var what = segment.file() + ": " + scan.damage();
        if (!segment.isOpen() || !last) {
            throw damaged(what + ", in a part of the log that was complete");
        }
        if (next <= applied || wasFlushed(scan)) {
            throw damaged(what + ", and it had been flushed, so this is not a torn write");
        }
        LOG.warn("{}: truncating the torn end of the log at entry {}; it had never been flushed", what, next);
        if (next == segment.first()) {
            segment.delete();
        } else {
            segment.cut(scan.position());
        }
        return next;
    }

    private static void rename(LogSegmentFile segment, long next) throws IOException {
        if (next == segment.first()) {
            segment.delete();
        } else {
            segment.close(next);
        }
    }

    /**
     * Whether what stands behind the damage was written after the damaged entry had been flushed. That a leader calls
     * it committed proves that for a sole voter only: of three, two others are enough.
     */
    private boolean wasFlushed(SegmentScan scan) {
        var behind = scan.behindDamage();
        // A voter that joined later was formatted without any voters.
        boolean sole = directory.format().voters().size() <= 1
                && directory.voters().voters().size() <= 1;
        return behind.lastIndex() >= scan.nextIndex() + RatisProperties.UNFLUSHED_ENTRIES_MAX
                || (sole && behind.commitIndex() >= scan.nextIndex());
    }

    /**
     * What is there becomes durable, for Ratis takes it to be, and acknowledges it.
     *
     * @param superseded whether the log ends before the snapshot does: an install was interrupted before it dropped the
     *      log. Ratis would try to append behind the gap.
     */
    private void settle(boolean superseded) throws IOException {
        for (var segment : LogSegmentFile.in(directory.current())) {
            if (superseded) {
                segment.delete();
            } else {
                segment.force();
            }
        }
        RaftFiles.forceDirectory(directory.current());
    }

    /** The newest good snapshot; the bad ones are to be put aside, so that it is used. */
    private Optional<Path> newestSnapshot(List<Path> bad) throws IOException {
        var good = new ArrayList<Path>();
        if (!Files.isDirectory(directory.snapshots())) {
            return Optional.empty();
        }
        try (var entries = Files.list(directory.snapshots())) {
            for (var file : entries.filter(f -> indexOf(f) != NONE).toList()) {
                if (isGood(file)) {
                    good.add(file);
                } else {
                    bad.add(file);
                }
            }
        }
        return good.stream().max(Comparator.comparingLong(LogTailCheck::indexOf));
    }

    private static long indexOf(Path snapshot) {
        var matcher = SNAPSHOT.matcher(snapshot.getFileName().toString());
        return matcher.matches() ? Long.parseLong(matcher.group(2)) : NONE;
    }

    private static Path md5(Path snapshot) {
        return snapshot.resolveSibling(snapshot.getFileName() + MD5FileUtil.MD5_SUFFIX);
    }

    private static boolean isGood(Path snapshot) {
        try {
            if (!Files.exists(md5(snapshot))) {
                LOG.warn("{} has no checksum file, so it is incomplete and is moved aside", snapshot);
                return false;
            }
            MD5FileUtil.verifySavedMD5(snapshot.toFile(), MD5FileUtil.computeMd5ForFile(snapshot.toFile()));
            // The checksum says that the bytes are those written; this, that this software understands them.
            SnapshotCodec.decode(Files.readAllBytes(snapshot));
            return true;
        } catch (IOException e) {
            LOG.warn("{} is damaged and is moved aside: {}", snapshot, e.getMessage());
            return false;
        }
    }

    private static RaftStartException damaged(String what) {
        return new RaftStartException(
                Kind.DAMAGED,
                "the Raft log is damaged: " + what,
                "restore the directory, or format a new one and let this node join again");
    }
}
