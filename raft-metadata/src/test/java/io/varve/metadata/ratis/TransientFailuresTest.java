// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.varve.metadata.QuorumListener;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TransientFailuresTest {
    @TempDir
    Path directory;

    private static Throwable reported(Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        Listeners listeners = new Listeners();
        listeners.add(new QuorumListener() {
            @Override
            public void onFatal(Throwable cause) {
                causes.add(cause);
            }
        });
        listeners.fatal(failure);
        return causes.get(0);
    }

    @Test
    void shouldAskForANewVoterOnlyAfterALackOfDescriptorsOrAFailedWrite() {
        var shortage =
                new IOException("Log already failed", new FileSystemException("log", null, "Too many open files"));
        var diskError = new IOException("Input/output error");
        var bug = new IllegalStateException("an entry cannot be applied");

        assertThat(reported(shortage)).isInstanceOfSatisfying(RaftStartException.class, e -> {
            assertThat(e.kind()).isEqualTo(Kind.TRANSIENT);
            assertThat(e.hint()).containsPattern("raise the limit of \\d+ open files");
        });
        assertThat(reported(diskError))
                .isInstanceOfSatisfying(
                        RaftStartException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNWRITABLE));
        assertThat(reported(bug)).isSameAs(bug);
    }

    @Test
    void shouldKeepAFileOfRatisWhoseReplacementFindsNoSpace() throws IOException {
        Path full = Path.of("/dev/full");
        assumeTrue(Files.exists(full), "skipped: /dev/full is missing");
        Path file = Files.writeString(directory.resolve(TermFile.NAME), "term=3");
        Files.createSymbolicLink(directory.resolve(TermFile.NAME + ".tmp"), full);
        List<IOException> failures = new ArrayList<>();
        AtomicFileOutputStream.watch(directory, failures::add);

        assertThatThrownBy(() -> {
                    try (var out = new AtomicFileOutputStream(file.toFile())) {
                        out.write(1);
                    }
                })
                .matches(RaftSpace::isCauseOf);

        AtomicFileOutputStream.unwatch(directory);
        assertThat(failures).hasSize(1);
        assertThat(file).hasContent("term=3");
        assertThat(directory).isDirectoryNotContaining("glob:**.tmp");
    }

    @Test
    @Tag("slow")
    void shouldFindTheThreadThatCanDeadlockTheCloseOfRatis() throws Exception {
        try (var voter = Voter.lead(directory)) {
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().contains(RatisShutdown.CACHE_EVICTOR))
                    .map(thread -> thread.getThreadGroup().getName())
                    .contains("raft-" + voter.quorum.name());
        }
    }

    @Test
    void shouldNotLetRatisTakeASegmentThatItCannotOpenForAnEmptyOne() throws IOException {
        var policy = Log.corruptionPolicy(RatisProperties.of(Voter.settings(directory, Voter.IDENTITY, 1), true));
        var unopenable = Files.createFile(directory.resolve("log_0-5"));
        var range = LogSegmentPath.matchLogSegment(unopenable).getStartEnd();
        Files.delete(unopenable);

        assertThatThrownBy(() -> LogSegment.readSegmentFile(
                        unopenable.toFile(), range, SizeInBytes.ONE_MB, policy, null, entry -> {}))
                .isInstanceOf(IOException.class);
    }

    @Test
    @Tag("release")
    void shouldAskForANewVoterWhenACandidateCouldNotStoreItsVote() throws Exception {
        try (var group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT).startAll()) {
            int leader = group.leader();
            group.voter(leader).populate("orders");
            group.awaitTopicEverywhere("orders");
            List<Integer> followers = group.followers();
            for (int id : followers) {
                Files.createDirectory(temporaryVoteFile(group, id));
            }

            group.kill(leader);

            await().atMost(Duration.ofSeconds(40))
                    .until(() -> followers.stream()
                            .anyMatch(id -> group.voter(id).fatal.isDone()));
            for (int id : followers) {
                Voter failed = group.voter(id);
                assertThat(failed.fatal
                                .thenApply(cause -> ((RaftStartException) cause).kind())
                                .getNow(Kind.UNWRITABLE))
                        .isEqualTo(Kind.UNWRITABLE);
                group.kill(id);
                await().until(failed.quorum::hasEnded);
                Files.deleteIfExists(temporaryVoteFile(group, id));
            }
            for (int id : followers) {
                group.start(id);
            }
            assertThat(group.voter(group.leader()).quorum.image().topic("orders"))
                    .isPresent();
        }
    }

    @Test
    @Tag("release")
    void shouldLeaveACandidateAloneThatOnlyLacksAMajority() throws Exception {
        try (var group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT).startAll()) {
            int leader = group.leader();
            List<Integer> followers = group.followers();
            group.kill(followers.get(1));
            group.kill(leader);

            await().during(Duration.ofSeconds(8))
                    .atMost(Duration.ofSeconds(40))
                    .until(() -> !group.voter(followers.get(0)).fatal.isDone());
        }
    }

    private static Path temporaryVoteFile(VoterGroup group, int id) {
        RaftSettings settings = group.settings(id);
        return settings.directory().resolve(settings.identity().clusterId() + "/current/raft-meta.tmp");
    }
}
