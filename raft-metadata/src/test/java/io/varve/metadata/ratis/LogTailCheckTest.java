// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.machine.World;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LogTailCheckTest {

    @TempDir
    static Path killed;

    /** The last of the commands that were acknowledged, and the byte after the last entry. */
    static long acknowledged;

    static int end;
    static byte[] whole = new byte[0];

    @TempDir
    Path directory;

    @BeforeAll
    static void leaveWhatKillLeaves(@TempDir Path running) throws Exception {
        var voter = Voter.lead(running);
        voter.populate("orders");
        voter.create("more");
        acknowledged = voter.quorum.image().index();
        // Behind the last command comes an entry that only says that it was committed. The tests damage that one.
        await().until(() ->
                new SegmentScan(segment(running), 0, RatisProperties.MAX_ENTRY_BYTES).nextIndex() > acknowledged + 1);
        Voter.copy(running, killed);
        voter.close();
        Files.deleteIfExists(group(killed).resolve("applied")); // Simulate a kill before the first mark.
        byte[] log = Files.readAllBytes(segment(killed));
        whole = log;
        end = log.length;
        while (log[end - 1] == 0) {
            end--;
        }
    }

    private static Path group(Path root) {
        return root.resolve(Voter.IDENTITY.clusterId().toString());
    }

    private static Path segment(Path root) throws IOException {
        try (var files = Files.list(group(root).resolve("current"))) {
            return files.filter(f -> f.getFileName().toString().startsWith("log_inprogress"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private interface Damage {
        byte[] to(byte[] log);
    }

    private Path damaged(Path root, Damage damage) throws IOException {
        Voter.copy(killed, root);
        var log = segment(root);
        Files.write(log, damage.to(Files.readAllBytes(log)));
        return root;
    }

    /** Returns the index at which the log would be cut. */
    private static long check(byte[] log) {
        return new SegmentScan(log, 0, RatisProperties.MAX_ENTRY_BYTES).nextIndex();
    }

    /** Returns the log and some of its trailing zeros. */
    private static byte[] log() throws IOException {
        return Arrays.copyOf(Files.readAllBytes(segment(killed)), end + 64);
    }

    @Test
    void shouldReadLogOfKilledVoterToItsEnd() throws Exception {
        var scan = new SegmentScan(segment(killed), 0, RatisProperties.MAX_ENTRY_BYTES);
        assertThat(scan.damage()).isEmpty();
        assertThat(scan.nextIndex()).isGreaterThan(acknowledged);
        try (var voter = Voter.lead(damaged(directory.resolve("d"), log -> log))) {
            assertThat(voter.quorum.image().topic("more")).isPresent();
        }
    }

    @Test
    void shouldStartWhenLastEntryIsTornWithinZeros() throws Exception {
        // the entry after the last acknowledged command, which only says that it was committed
        var root = damaged(directory.resolve("d"), log -> {
            Arrays.fill(log, end - 3, end, (byte) 0);
            return log;
        });
        var voter = Voter.lead(root);
        assertThat(voter.quorum.image().topic("more")).isPresent();
        voter.create("after");
        voter.close();
    }

    @Test
    void shouldStartWhenLastEntryIsCutShort() throws Exception {
        var voter = Voter.lead(damaged(directory.resolve("d"), log -> Arrays.copyOf(log, end - 5)));
        assertThat(voter.quorum.image().topic("more")).isPresent();
        voter.close();
    }

    @Test
    void shouldNeverCutCommittedEntriesForOneFlippedByte() throws Exception {
        byte[] good = log();
        for (int at = 0; at < end; at++) {
            byte[] bad = good.clone();
            bad[at] ^= 0x20;
            var scan = new SegmentScan(bad, 0, RatisProperties.MAX_ENTRY_BYTES);
            assertThat(scan.damage()).as("byte %d", at).isNotEmpty();
            if (scan.nextIndex() <= acknowledged) {
                assertThat(scan.behindDamage().commitIndex())
                        .as("byte %d: entry %d", at, scan.nextIndex())
                        .isGreaterThanOrEqualTo(scan.nextIndex());
            }
        }
    }

    @Test
    void shouldRefuseFlippedByteInMiddle() throws Exception {
        var root = damaged(directory.resolve("d"), log -> {
            log[end / 2] ^= 1;
            return log;
        });
        assertThatThrownBy(() -> RatisQuorum.start(Voter.settings(root, Voter.IDENTITY, Voter.freePort())))
                .hasMessageContaining("had been flushed")
                .extracting(t -> ((RaftStartException) t).kind())
                .isEqualTo(Kind.DAMAGED);
    }

    /** One of three voters lost its power while it wrote what the others had committed long ago. */
    @Test
    void shouldCutTornEndOfLaggingVoterAlthoughItsLeaderCommittedTheEntries() throws Exception {
        var root = oneOfThree(log -> {
            log[lastCommand()] ^= 1;
            return log;
        });
        check(root);
        var left = new SegmentScan(segment(root), 0, RatisProperties.MAX_ENTRY_BYTES);
        assertThat(left.damage()).isEmpty();
        assertThat(left.nextIndex()).isEqualTo(acknowledged);
    }

    @Test
    void shouldRefuseToCutWhatThisVoterHadApplied() throws Exception {
        var root = oneOfThree(log -> {
            log[lastCommand()] ^= 1;
            return log;
        });
        new AppliedMark(group(root)).note(acknowledged);
        assertDamaged(root, "had been flushed");
    }

    @Test
    void shouldRefuseLogThatEndsBeforeWhatThisVoterHadApplied() throws Exception {
        var root = oneOfThree(log -> Arrays.copyOf(log, lastCommand()));
        new AppliedMark(group(root)).note(acknowledged);
        assertDamaged(root, "entries up to " + acknowledged);
    }

    private Path oneOfThree(Damage damage) throws IOException {
        var root = damaged(directory.resolve("d"), damage);
        Files.delete(root.resolve("meta.properties"));
        var self = new VoterId(1, Voter.IDENTITY.directoryId());
        var others = List.of(new VoterId(2, World.uuid("dir2")), new VoterId(3, World.uuid("dir3")));
        RaftDirectory.format(root, Voter.IDENTITY, List.of(self, others.get(0), others.get(1)));
        return root;
    }

    /** Returns the byte at which the last command that was acknowledged begins. */
    private static int lastCommand() {
        int at = end;
        while (check(Arrays.copyOf(whole, at)) > acknowledged) {
            at--;
        }
        return new SegmentScan(Arrays.copyOf(whole, at), 0, RatisProperties.MAX_ENTRY_BYTES).position();
    }

    private static void check(Path root) throws IOException {
        try (var opened = RaftDirectory.open(root, Voter.IDENTITY, 1)) {
            new LogTailCheck(opened, RatisProperties.MAX_ENTRY_BYTES).run();
        }
    }

    private static void assertDamaged(Path root, String why) {
        assertThatThrownBy(() -> check(root))
                .hasMessageContaining(why)
                .extracting(t -> ((RaftStartException) t).kind())
                .isEqualTo(Kind.DAMAGED);
    }

    @Test
    void shouldRefuseHoleOfZerosBeforeCommittedEntries() throws Exception {
        var root = damaged(directory.resolve("d"), log -> {
            Arrays.fill(log, end / 2, end / 2 + 40, (byte) 0);
            return log;
        });
        assertThatThrownBy(() -> RatisQuorum.start(Voter.settings(root, Voter.IDENTITY, Voter.freePort())))
                .isInstanceOf(RaftStartException.class);
    }

    @Test
    void shouldCutAtEveryLengthWithoutInventingEntries() throws Exception {
        byte[] good = log();
        long before = -1;
        for (int length = 8; length <= end; length++) {
            byte[] zeroed = good.clone();
            Arrays.fill(zeroed, length, good.length, (byte) 0);
            long cut = check(zeroed);
            assertThat(cut).isGreaterThanOrEqualTo(before);
            int same = length; // zeros that were there anyway are not missing
            while (same < end && good[same] == 0) {
                same++;
            }
            assertThat(check(Arrays.copyOf(good, same))).isEqualTo(cut);
            before = cut;
        }
        assertThat(before).isGreaterThan(acknowledged);
    }
}
