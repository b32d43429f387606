// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.storage.file.DescriptorShortage;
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
 * Checks the Raft log before Ratis opens it. Ratis cannot tell a torn write from damage to a committed entry, and cannot
 * start after some of its own file operations were interrupted.
 *
 * <p>The check completes those operations, truncates a torn write, and refuses a log that was damaged after it was flushed. Everything that remains
 * is then durable.
 */
final class LogTailCheck {

    private static final Logger LOG = LoggerFactory.getLogger(LogTailCheck.class);
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
    private static final long NONE = -1;

    private final RaftDirectory directory;
    private final int maxEntryLength;
    private final List<Path> bad = new ArrayList<>();
    private final List<Repair> repairs = new ArrayList<>();

    /** A change to the files, which waits until the whole log has passed the check. */
    private interface Repair {
        void apply() throws IOException;
    }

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
        var snapshot = inspect();
        for (var repair : repairs) {
            repair.apply();
        }
        return snapshot;
    }

    /** Returns the snapshots that the check found invalid. */
    List<Path> badSnapshots() {
        return bad;
    }

    /** Does what {@link #run} does, but changes no file. */
    Optional<Path> inspect() throws IOException {
        if (!Files.isDirectory(directory.current())) {
            throw damaged(directory.current() + " is missing");
        }
        var snapshot = newestSnapshot();
        long snapshotIndex = snapshot.map(LogTailCheck::indexOf).orElse(NONE);
        var segments = withoutPurged(withoutPremature(LogSegmentFile.in(directory.current())), snapshotIndex);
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
            repairs.add(() -> {
                LOG.warn("{} is damaged or incomplete, and is moved aside", file);
                Files.move(file, file.resolveSibling(file.getFileName() + ".corrupt"));
            });
        }
        boolean superseded = next <= snapshotIndex;
        repairs.add(() -> settle(superseded));
        return snapshot;
    }

    /** Returns the last index known to be flushed. A voter that has applied a configuration has flushed at least entry 0. */
    private long applied() throws IOException {
        return Math.max(AppliedMark.read(directory.current().resolveSibling("")), directory.firstStart() ? NONE : 0);
    }

    /** Ratis ignores a failed truncation, and creates the next segment inside the old entries. It then stops before it writes to that segment. */
    private List<LogSegmentFile> withoutPremature(List<LogSegmentFile> segments) throws IOException {
        if (segments.size() < 2) {
            return segments;
        }
        var last = segments.get(segments.size() - 1);
        var before = segments.get(segments.size() - 2);
        if (last.isOpen() && (before.isOpen() || before.last() >= last.first()) && SegmentScan.isBlank(last.file())) {
            repairs.add(last::delete);
            return segments.subList(0, segments.size() - 1);
        }
        return segments;
    }

    /**
     * Completes a purge, which may have left any subset of its segments, and returns the remaining segments. That includes an open one: after
     * installing a snapshot, Ratis ignores a failure to close it, purges it under the name that it never got, and continues after the snapshot.
     */
    private List<LogSegmentFile> withoutPurged(List<LogSegmentFile> segments, long snapshotIndex) throws IOException {
        int begin = 0;
        for (int i = 1; i < segments.size(); i++) {
            var before = segments.get(i - 1);
            long first = segments.get(i).first();
            long next = before.isOpen()
                    ? new SegmentScan(before.file(), before.first(), maxEntryLength).nextIndex()
                    : before.last() + 1;
            if (next < first && first <= snapshotIndex + 1) {
                begin = i;
            }
        }
        for (var purged : segments.subList(0, begin)) {
            repairs.add(purged::delete);
        }
        return segments.subList(begin, segments.size());
    }

    /** Checks and repairs a segment, and returns the index after its last entry. */
    private long check(LogSegmentFile segment, boolean last, long applied) throws IOException {
        var scan = new SegmentScan(segment.file(), segment.first(), maxEntryLength);
        long next = scan.nextIndex();
        if (!segment.isOpen() && next > segment.last()) {
            return segment.last() + 1; // Ratis was truncating any later entries.
        }
        if (scan.damage().isEmpty()) {
            boolean cut = !segment.isOpen() && last && next > applied;
            if (cut || (segment.isOpen() && !last)) { // The rename was lost.
                repairs.add(() -> rename(segment, next));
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
        int position = scan.position();
        repairs.add(() -> {
            LOG.warn("{}: truncating the torn end of the log at entry {}; it had never been flushed", what, next);
            if (next == segment.first()) {
                segment.delete();
            } else {
                segment.cut(position);
            }
        });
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
     * Returns whether later entries prove that the damaged entry had been flushed. A commit index proves that only for a sole voter, because
     * otherwise a majority can commit without this one.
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
     * Flushes the log, because Ratis assumes that existing entries are durable and acknowledges them.
     *
     * @param superseded whether the log ends before the snapshot, after an interrupted snapshot installation; the log is then deleted, because
     *     Ratis would append after the gap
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

    /** Returns the newest valid snapshot, and adds the invalid ones to {@code bad}. */
    private Optional<Path> newestSnapshot() throws IOException {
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

    /** Returns the last entry that a snapshot covers, or -1 for any other file. */
    static long indexOf(Path snapshot) {
        var matcher = SNAPSHOT.matcher(snapshot.getFileName().toString());
        return matcher.matches() ? Long.parseLong(matcher.group(2)) : NONE;
    }

    private static Path md5(Path snapshot) {
        return snapshot.resolveSibling(snapshot.getFileName() + MD5FileUtil.MD5_SUFFIX);
    }

    private static boolean isGood(Path snapshot) throws IOException {
        try {
            if (!Files.exists(md5(snapshot))) {
                return false;
            }
            MD5FileUtil.verifySavedMD5(snapshot.toFile(), MD5FileUtil.computeMd5ForFile(snapshot.toFile()));
            // The checksum proves that the bytes are intact. Decoding proves that this release understands them.
            SnapshotCodec.decode(Files.readAllBytes(snapshot));
            return true;
        } catch (IOException e) {
            if (DescriptorShortage.isCauseOf(e)) {
                throw e;
            }
            LOG.warn("{} is damaged: {}", snapshot, e.getMessage());
            return false;
        }
    }

    private static RaftStartException damaged(String what) {
        return new RaftStartException(Kind.DAMAGED, "the Raft log is damaged: " + what, RaftFiles.DAMAGE_HINT);
    }
}
