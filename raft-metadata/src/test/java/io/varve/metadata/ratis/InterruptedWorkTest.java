// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A voter restarts with all its state after a crash interrupted Ratis while it moved, truncated or deleted files. */
@Timeout(90)
class InterruptedWorkTest {

    /** A log of several segments. */
    @TempDir
    static Path early;

    /** The same voter a little later, with a snapshot of everything. */
    @TempDir
    static Path late;

    @TempDir
    Path directory;

    @BeforeAll
    static void leaveTwoStates(@TempDir Path running) throws Exception {
        for (String topic : List.of("first", "second", "third")) { // each start begins a segment
            try (var voter = Voter.lead(running)) {
                if (topic.equals("first")) {
                    voter.populate(topic);
                } else {
                    voter.create(topic);
                }
                if (topic.equals("third")) {
                    Voter.copy(running, early);
                    voter.create("fourth");
                }
            }
        }
        Voter.copy(running, late); // closed, which takes a snapshot
    }

    private interface Interruption {
        void in(Path current) throws IOException;
    }

    private Path after(Path state, Interruption what) throws IOException {
        var root = directory.resolve("node");
        Voter.copy(state, root);
        what.in(group(root).resolve("current"));
        return root;
    }

    private static Path group(Path root) {
        return root.resolve(Voter.IDENTITY.clusterId().toString());
    }

    private static void assertStarts(Path root, String topic) throws Exception {
        try (var voter = Voter.lead(root)) {
            assertThat(voter.quorum.image().topic(topic)).isPresent();
            voter.create("after");
        }
    }

    private static LogSegmentFile segment(Path current, int number) throws IOException {
        return LogSegmentFile.in(current).get(number);
    }

    @Test
    void shouldStartWhenRolledSegmentHasItsOldName() throws Exception {
        assertStarts(
                after(early, current -> {
                    var rolled = segment(current, 0);
                    Files.move(rolled.file(), current.resolve("log_inprogress_" + rolled.first()));
                }),
                "third");
    }

    @Test
    void shouldStartWhenNewSegmentIsEmpty() throws Exception {
        assertStarts(
                after(early, current -> {
                    var open = segment(current, LogSegmentFile.in(current).size() - 1);
                    long next = new SegmentScan(open.file(), open.first(), RatisProperties.MAX_ENTRY_BYTES).nextIndex();
                    open.close(next);
                    Files.createFile(current.resolve("log_inprogress_" + next));
                }),
                "third");
    }

    @Test
    void shouldStartWhenOnlySomeOfThePurgedSegmentsAreGone() throws Exception {
        assertStarts(after(late, current -> segment(current, 1).delete()), "fourth");
    }

    /** Ratis has failed to close a segment that an installed snapshot replaces, and has continued after that snapshot. */
    @Test
    void shouldStartWhenPurgeHasMissedSegmentWithItsOldName() throws Exception {
        assertStarts(
                after(late, current -> {
                    segment(current, 1).delete();
                    var replaced = segment(current, 0);
                    Files.move(replaced.file(), current.resolve("log_inprogress_" + replaced.first()));
                }),
                "fourth");
    }

    /** The entries that begin a term hold no command, so the snapshot covers more of the log than its image has applied. */
    @Test
    void shouldLetToolsReadTheLogBehindASegmentThatPurgeHasMissed(@TempDir Path running) throws Exception {
        Voter.copy(late, running);
        Voter.lead(running).close();
        try (var voter = Voter.lead(running)) {
            voter.quorum.snapshot().join();
            voter.create("fifth");
            Path root = after(running, current -> {
                List<LogSegmentFile> segments = LogSegmentFile.in(current);
                for (LogSegmentFile purged : segments.subList(1, segments.size() - 1)) {
                    purged.delete();
                }
            });

            assertThat(StoredMetadata.read(root).topic("fifth")).isPresent();
        }
    }

    /** A snapshot was installed, and the log that it replaces is still there. */
    @Test
    void shouldStartWhenLogEndsBeforeTheSnapshot() throws Exception {
        var root = after(early, current -> {});
        var snapshots = group(root).resolve("sm");
        try (var files = Files.list(group(late).resolve("sm"))) {
            for (var file : files.toList()) {
                Files.copy(file, snapshots.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        assertStarts(root, "fourth");
    }

    @Test
    void shouldStartWhenDirectoryOfSnapshotsWasMovedAwayAndNoneTookItsPlace() throws Exception {
        var root = after(late, current -> segment(current, 0).delete());
        var snapshots = group(root).resolve("sm");
        Files.move(snapshots, snapshots.resolveSibling("sm.tmp20261218-031500"));
        assertStarts(root, "fourth");
    }
}
