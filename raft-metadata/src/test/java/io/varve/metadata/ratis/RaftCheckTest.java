// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.VoterSet;
import io.varve.metadata.ratis.RaftCheck.Finding;
import io.varve.metadata.ratis.RaftCheck.Severity;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Tag("slow")
class RaftCheckTest {
    private static final String CURRENT = Voter.IDENTITY.clusterId() + "/current/";

    @TempDir
    static Path stopped;

    @TempDir
    Path directory;

    @BeforeAll
    static void runAVoter() throws Exception {
        try (var voter = Voter.lead(stopped)) {
            voter.populate("orders");
        }
        try (var opened = RaftDirectory.open(stopped, Voter.IDENTITY, 0)) {
            opened.admitIncarnation(opened.beginIncarnation());
            opened.note(VoterId.derived(Voter.IDENTITY.clusterId(), 2), Voter.IDENTITY.directoryId(), 0, 0);
        }
    }

    @BeforeEach
    void copy() throws IOException {
        Voter.copy(stopped, directory);
    }

    @Test
    void shouldFindNothingInASoundDirectory() throws IOException {
        assertThat(findings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"meta.properties", "voters", "standings", "life", "/log_inprogress_0", "/raft-meta.conf"})
    void shouldReportADamagedFileAndVoteOnlyUnderANewNameAfterIt(String name) throws IOException {
        Path file = directory.resolve(name.replace("/", CURRENT));
        byte[] bytes = Files.readAllBytes(file);
        bytes[12] ^= 1;
        Files.write(file, bytes);

        assertThat(findings()).singleElement().satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(Severity.DAMAGED);
            assertThat(finding.remedy()).contains("varve quorum replace");
        });
        assertThat(file).hasBinaryContent(bytes);

        RaftVote.setAside(directory, Voter.IDENTITY);
        assertThat(RaftDirectory.formatOf(directory).orElseThrow().votes()).isFalse();
        assertThat(directory.resolve("damaged").resolve(CURRENT + "log_inprogress_0"))
                .exists();
        RaftVote.give(directory, Voter.IDENTITY, VoterSet.NONE);
        assertThat(RaftDirectory.formatOf(directory).orElseThrow().self().peerName())
                .isNotEqualTo(Voter.IDENTITY.peerName());
        assertThat(findings()).isEmpty();
    }

    @Test
    void shouldNeverFreeAVoteWhicheverBitOfTheTermFileIsFlipped() throws IOException {
        Path file = directory.resolve(CURRENT + TermFile.NAME);
        String other = VoterId.derived(Voter.IDENTITY.clusterId(), 2).peerName();
        byte[] whole = ("#\nvotedFor=" + other + "\nterm=17\n").getBytes(StandardCharsets.UTF_8);
        Files.write(file, whole);
        new LogNames(directory.resolve(CURRENT)).force();

        try (var opened = RaftDirectory.open(directory, Voter.IDENTITY, 0)) {
            for (int bit = 0; bit < 8 * whole.length; bit++) {
                byte[] bytes = whole.clone();
                bytes[bit / 8] ^= (byte) (1 << bit % 8);
                Files.write(file, bytes);
                try {
                    RaftCheck.beforeStart(opened);
                } catch (RaftStartException refused) {
                    continue;
                }
                Properties stored = new Properties();
                try (InputStream in = Files.newInputStream(file)) {
                    stored.load(in);
                }
                assertThat(Long.parseLong(stored.getProperty("term")))
                        .as("bit %d", bit)
                        .isGreaterThanOrEqualTo(17);
                assertThat(stored.getProperty("votedFor")).as("bit %d", bit).isNotEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TermFile.NAME, RaftRebuild.CONFIGURATION})
    void shouldStartWithAFileThatAFullDiskHasEmptied(String name) throws Exception {
        Files.write(directory.resolve(CURRENT + name), new byte[0]);
        assertThat(findings()).singleElement().extracting(Finding::severity).isEqualTo(Severity.REBUILT);

        try (var voter = Voter.lead(directory)) {
            assertThat(voter.quorum.image().topic("orders")).isPresent();
        }

        assertThat(findings()).isEmpty();
    }

    @Test
    void shouldSkipEveryTermInWhichACandidateMayHaveVotedBeforeItsTermFileWasEmptied() throws IOException {
        Path current = directory.resolve(CURRENT);
        TermFile file = new TermFile(current);
        file.raiseTo(5_000_000, Voter.IDENTITY.peerName());
        new LogNames(current).force();
        file.raiseTo(5_000_900, Voter.IDENTITY.peerName()); // Its own elections leave no mark.
        Files.write(current.resolve(TermFile.NAME), new byte[0]);

        try (var opened = RaftDirectory.open(directory, Voter.IDENTITY, 0)) {
            RaftCheck.beforeStart(opened);
        }

        assertThat(file.term().orElseThrow()).isGreaterThan(5_000_900);
    }

    @Test
    void shouldStartAfterRatisHasIgnoredAFailedTruncation() throws Exception {
        Files.writeString(directory.resolve(CURRENT + "log_inprogress_2"), "RaftLog1");

        try (var voter = Voter.lead(directory)) {
            assertThat(voter.quorum.image().topic("orders")).isPresent();
        }
    }

    @Test
    void shouldRefuseToStartWithoutTheTermFile() throws IOException {
        Files.delete(directory.resolve(CURRENT + TermFile.NAME));

        assertThatThrownBy(() -> Voter.lead(directory)).matches(e -> RaftCheck.isDamage(directory, e));
    }

    @Test
    void shouldRecoverTheQuorumFromAVoterWhoseSmallFilesAreDamaged() throws Exception {
        for (String name : List.of("voters", "standings", "life", CURRENT + TermFile.NAME)) {
            Files.writeString(directory.resolve(name), "damaged");
        }
        try (var recovery = RaftRecovery.open(directory)) {
            var survivor = recovery.read();
            assertThat(survivor.image().topic("orders")).isPresent();
            recovery.commit(survivor, "127.0.0.1:1", "");
            recovery.finish();
        }

        assertThat(findings()).isEmpty();
    }

    private List<Finding> findings() throws IOException {
        return RaftCheck.run(directory).findings();
    }
}
