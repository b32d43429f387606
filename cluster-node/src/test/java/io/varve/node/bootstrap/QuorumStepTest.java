// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.ratis.VoterId;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.config.NodeConfig;
import io.varve.proto.Uuids;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real voters in one process form a quorum. */
@Timeout(120)
@Tag("release")
class QuorumStepTest {

    private static final Duration LIMIT = Duration.ofSeconds(40);

    @TempDir
    private Path dir;

    private final UUID clusterId = Uuids.random();
    private final List<VoterNode> nodes = new ArrayList<>();
    private List<NodeConfig> configs = List.of();

    @BeforeEach
    void configure() throws Exception {
        configs = VoterNode.configs(dir, clusterId, 3);
    }

    @AfterEach
    void stopAll() {
        nodes.parallelStream().forEach(VoterNode::close);
        nodes.clear();
    }

    /** Starts a voter in the background, because its first start waits for the others. */
    private CompletableFuture<Void> start(NodeConfig config) {
        VoterNode node = new VoterNode(config);
        nodes.add(node);
        return node.startAsync();
    }

    private static void get(CompletableFuture<Void> start) throws Exception {
        start.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    private static StartFailure failure(CompletableFuture<Void> start) {
        var thrown = catchThrowableOfType(java.util.concurrent.ExecutionException.class, () -> get(start));
        return (StartFailure) java.util.Objects.requireNonNull(thrown.getCause());
    }

    private void formAll() throws Exception {
        List<CompletableFuture<Void>> starts = new ArrayList<>();
        for (NodeConfig config : configs) {
            VoterNode.format(config, InitialVoterSpec.derived());
            starts.add(start(config));
        }
        for (CompletableFuture<Void> start : starts) {
            get(start);
        }
        awaitLeader();
    }

    private void awaitLeader() {
        await().atMost(LIMIT)
                .until(() -> nodes.stream().filter(n -> n.leader().self()).count() == 1
                        && nodes.stream()
                                        .map(n -> n.leader().nodeId())
                                        .distinct()
                                        .count()
                                == 1);
    }

    @Test
    void shouldFormAQuorumOfNodesThatWereFormattedAlone() throws Exception {
        formAll();

        assertThat(nodes).allSatisfy(n -> assertThat(n.health.isReady()).isTrue());
    }

    @Test
    void shouldStartAgainWithoutAllOfTheOthers() throws Exception {
        formAll();
        stopAll();

        var first = start(configs.get(0));
        var second = start(configs.get(2));

        get(first);
        get(second);
        awaitLeader();
    }

    @Test
    void shouldFollowWithoutAVoteOnAnEmptyDiskAndSayWhatGivesItOneAgain() throws Exception {
        // given a quorum, one voter of which loses its disk
        formAll();
        nodes.remove(1).close();
        VoterNode.wipe(configs.get(1));

        // when it is formatted and started again
        VoterNode.format(configs.get(1), InitialVoterSpec.derived());
        get(start(configs.get(1)));

        // then the other voters remember its old disk, and it has no vote
        VoterNode back = nodes.get(2);
        assertThat(back.votes()).isFalse();
        await().atMost(LIMIT).until(() -> !back.health.warnings().isEmpty());
        assertThat(back.health.warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.message()).contains("varve quorum replace 2"));
        NodeFormat.format(configs.get(1), java.util.Optional.of(clusterId), InitialVoterSpec.derived(), true);
        assertThat(NodeFormat.votes(configs.get(1))).isFalse();
    }

    @Test
    void shouldRunWithoutAVoteAndChangeNoFileWhileItsRaftFilesAreDamaged() throws Exception {
        formAll();
        NodeConfig config = configs.get(2);
        Path raft = config.storage().raftDirectory();
        var names = List.of("meta.properties", "voters", "standings", "life", clusterId + "/current/raft-meta");
        // A follower can know its leader before it has stored the voters.
        await().atMost(LIMIT).until(() -> names.stream().map(raft::resolve).allMatch(Files::exists));
        for (String name : names) {
            nodes.remove(2).close();
            Path file = raft.resolve(name);
            byte[] intact = Files.readAllBytes(file);
            Files.writeString(file, "damaged");

            NodeFormat.format(config, java.util.Optional.of(clusterId), InitialVoterSpec.derived(), true);
            get(start(config));
            VoterNode back = nodes.get(2);
            await().atMost(LIMIT).until(() -> !back.health.warnings().isEmpty());
            assertThat(back.votes()).isFalse();
            assertThat(back.health.warnings().get(0).message()).contains(name, "varve quorum replace 3");
            assertThat(file).hasContent("damaged");
            Files.write(file, intact);
        }
        nodes.remove(2).close();
        get(start(config));
        assertThat(nodes.get(2).votes()).isTrue();
    }

    @Test
    void shouldNotVoteOnAnEmptyDiskEitherWhileTheVoterWithEverythingIsDown() throws Exception {
        formAll();
        stopAll();
        VoterNode.wipe(configs.get(1));
        VoterNode.format(configs.get(1), InitialVoterSpec.derived());

        var unused = start(configs.get(2));

        get(start(configs.get(1)));
        assertThat(nodes.get(1).votes()).isFalse();
    }

    @Test
    void shouldNameTheMissingVotersAtTheFirstStartAndStopOnRequest() throws Exception {
        VoterNode.format(configs.get(0), InitialVoterSpec.derived());
        var started = start(configs.get(0));

        await().atMost(LIMIT).until(() -> !nodes.get(0).health.problems().isEmpty());
        var problem = nodes.get(0).health.problems().get(0);
        assertThat(problem.reason()).isEqualTo("WAITING_FOR_VOTERS");
        assertThat(problem.message()).contains("2@127.0.0.1:").contains("3@127.0.0.1:");

        nodes.get(0).stopWanted = true;
        assertThat(failure(started).reason()).isEqualTo(Reason.QUORUM_UNAVAILABLE);
    }

    @Test
    void shouldRefuseVotersThatWereFormattedForDifferentQuorums() throws Exception {
        List<VoterId> others = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            others.add(new VoterId(id, Uuids.random()));
        }
        VoterNode.format(configs.get(0), InitialVoterSpec.derived());
        VoterNode.format(configs.get(1), InitialVoterSpec.given(others));

        var first = start(configs.get(0));
        var second = start(configs.get(1));

        // The first voter to detect the mismatch stops, so the other may never detect it.
        await().atMost(LIMIT).until(() -> first.isDone() || second.isDone());
        nodes.forEach(node -> node.stopWanted = true);
        var failures = List.of(failure(first), failure(second));
        assertThat(failures)
                .extracting(StartFailure::reason)
                .contains(Reason.DIRECTORY_FOREIGN)
                .isSubsetOf(Reason.DIRECTORY_FOREIGN, Reason.QUORUM_UNAVAILABLE);
        assertThat(failures)
                .filteredOn(failure -> failure.reason() == Reason.DIRECTORY_FOREIGN)
                .allSatisfy(refused -> assertThat(refused).hasMessageContaining("formatted for the voters"));
    }

    /** Follows the procedure in docs/operations/metadata-quorum.md. */
    @Test
    void shouldStartFromCopiesWithoutALostVoterOnceTheirLivenessFilesAreDeleted() throws Exception {
        formAll();
        for (int i = 0; i < configs.size(); i++) {
            nodes.remove(0).close();
            VoterNode.copy(data(i), dir.resolve("copy" + i));
            get(start(configs.get(i)));
        }
        stopAll();
        for (int i = 0; i < 2; i++) {
            VoterNode.wipe(configs.get(i));
            VoterNode.copy(dir.resolve("copy" + i), data(i));
        }
        var waiting = List.of(start(configs.get(0)), start(configs.get(1)));
        await().atMost(LIMIT)
                .until(() -> nodes.stream()
                        .flatMap(node -> node.health.problems().stream())
                        .anyMatch(problem -> problem.reason().equals("VOTER_SET_BACK")));
        stopAll();
        assertThat(waiting)
                .anySatisfy(start -> assertThat(failure(start).reason()).isEqualTo(Reason.QUORUM_UNAVAILABLE));

        for (int i = 0; i < 2; i++) {
            Files.delete(configs.get(i).storage().raftDirectory().resolve("standings"));
            Files.delete(configs.get(i).storage().raftDirectory().resolve("life"));
        }
        var first = start(configs.get(0));
        var second = start(configs.get(1));

        get(first);
        get(second);
        awaitLeader();
    }

    private Path data(int index) {
        return configs.get(index).storage().directory();
    }
}
