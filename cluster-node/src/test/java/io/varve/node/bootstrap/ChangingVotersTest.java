// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.varve.metadata.image.FeatureRange;
import io.varve.node.command.InitialVoterSpec;
import io.varve.node.command.NodeFormat;
import io.varve.node.command.QuorumRecovery;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Adds and removes voters while the nodes run. Four nodes share one process, and three of them are the initial voters. */
@Timeout(240)
@Tag("release")
class ChangingVotersTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private final TreeMap<Integer, TestNode> nodes = new TreeMap<>();
    private final TreeMap<Integer, NodeConfig> configs = new TreeMap<>();

    @BeforeEach
    void form() throws Exception {
        UUID cluster = Uuids.random();
        List<NodeConfig> voters = VoterNode.configs(directory, cluster, 3);
        List<TestNode> started = TestNode.startAll(voters);
        for (int i = 0; i < voters.size(); i++) {
            configs.put(i + 1, voters.get(i));
            nodes.put(i + 1, started.get(i));
        }
        NodeConfig fourth = TestNode.config("""
                node.id: 4
                storage.directories: ["%s"]
                cluster.id: "%s"
                raft.bind: 127.0.0.1:%d
                peer.bind: 127.0.0.1:%d
                http.bind: 127.0.0.1:0
                listeners: [{name: public, bind: "127.0.0.1:0"}]
                quorum.voters: [%s]
                disk.watermark.soft.bytes: 0
                disk.watermark.hard.bytes: 0
                """.formatted(
                        directory.resolve("node4"),
                        Uuids.toText(cluster),
                        VoterNode.freePort(),
                        VoterNode.freePort(),
                        voters.get(0).quorum().voters().stream()
                                .map(VoterAddress::toString)
                                .map(text -> '"' + text + '"')
                                .collect(Collectors.joining(", "))));
        configs.put(4, fourth);
        VoterNode.format(fourth, InitialVoterSpec.derived());
        start(4);
        create("first");
        awaitHighestLevel();
    }

    /** Waits for the feature level that voter changes need, which the cluster reaches once all its nodes have registered. */
    private void awaitHighestLevel() {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(nodes.values())
                        .allMatch(node -> node.metadata()
                                        .getServerInfo(GetServerInfoRequest.getDefaultInstance())
                                        .getFeatureLevel()
                                == FeatureRange.SUPPORTED.max()));
    }

    @AfterEach
    void close() throws Exception {
        TestNode.closeAll(nodes.values());
    }

    private NodeConfig config(int id) {
        return Objects.requireNonNull(configs.get(id));
    }

    private void start(int id) throws Exception {
        nodes.put(id, TestNode.start(config(id)));
    }

    private void stop(int id) throws Exception {
        Objects.requireNonNull(nodes.remove(id)).close();
    }

    /** Repeats the request on each node in turn until the change is complete. */
    private ChangeVotersResponse change(int remove, int add) {
        var request = ChangeVotersRequest.newBuilder().setRemove(remove).setAdd(add);
        var targets = List.copyOf(nodes.values());
        for (int attempt = 0; ; attempt++) {
            try {
                ChangeVotersResponse answer =
                        targets.get(attempt % targets.size()).quorum().changeVoters(request.build());
                if (answer.getDone()) {
                    return answer;
                }
                assertThat(answer.getMessage()).isNotEmpty();
            } catch (StatusRuntimeException e) {
                if (!String.valueOf(e.getMessage()).contains("QUORUM_UNAVAILABLE")) {
                    throw e;
                }
            }
            request.setAgain(true);
        }
    }

    private void create(String topic) {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(nodes.lastEntry().getValue().tryCreate(TestNode.topic(topic, 1, 1)))
                        .matches(result -> !result.hasError()
                                || result.getError().getReason() == ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS));
        for (TestNode node : nodes.values()) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(node.clusterMetadata().getTopicsList())
                            .anyMatch(known -> known.getName().equals(topic)));
        }
    }

    private DescribeQuorumResponse quorum() {
        return nodes.lastEntry().getValue().cluster().describeQuorum(DescribeQuorumRequest.getDefaultInstance());
    }

    private void awaitVoters(Integer... ids) {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(quorum().getMembersList())
                        .filteredOn(member -> member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER)
                        .filteredOn(member -> member.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE)
                        .extracting(QuorumMember::getNodeId)
                        .containsExactly(ids));
    }

    @Test
    void shouldVoteAndLeadAndStopVotingWhileItRuns() throws Exception {
        // The leader can be replaced too, through any node.
        int leader = quorum().getLeader();

        assertThat(change(leader, 4).getVotersList()).contains(4).doesNotContain(leader);

        create("without-the-leader");
        assertThat(change(0, leader).getVotersList()).containsExactly(1, 2, 3, 4);
        awaitVoters(1, 2, 3, 4);
        assertThat(change(1, 0).getVotersList()).containsExactly(2, 3, 4);
        awaitVoters(2, 3, 4);
        stop(2);
        create("with-a-majority");
        stop(4);
        start(4);
        create("after-a-restart");
        awaitVoters(3, 4);
    }

    @Test
    void shouldGiveANodeThatLostItsDiskAnotherVoteAndSurviveTheNextLoss() throws Exception {
        stop(2);
        VoterNode.wipe(config(2));
        VoterNode.format(config(2), InitialVoterSpec.derived());
        start(2);
        awaitVoters(1, 3);

        assertThat(change(2, 2).getVotersList()).containsExactly(1, 2, 3);

        awaitVoters(1, 2, 3);
        stop(3);
        create("without-another-one");
        // The replaced voter restarts like any other.
        stop(2);
        start(2);
        create("after-a-restart");
        awaitVoters(1, 2);
    }

    @Test
    void shouldRefuseAnInvalidChangeWithItsReason() throws Exception {
        stop(3);
        assertThatThrownBy(() -> change(2, 0)).hasMessageContaining("node 3 cannot be reached");
        assertThatThrownBy(() -> change(4, 0)).hasMessageContaining("node 4 is not a voter");
        assertThatThrownBy(() -> change(3, 3)).hasMessageContaining("node 3 cannot be reached");
        assertThatThrownBy(() -> change(0, 5)).hasMessageContaining("the address of node 5 is unknown");
        awaitVoters(1, 2);
    }

    /** The replaced node's own log still lists it as a voter. */
    @Test
    void shouldGoOnWithoutAVoteWhenItWasReplacedWhileItWasDown() throws Exception {
        stop(3);
        change(3, 4);

        start(3);

        awaitVoters(1, 2, 4);
        create("together");
        assertThat(NodeFormat.votes(config(3))).isFalse();
        assertThat(NodeFormat.votes(config(4))).isTrue();
    }

    /** The old voters start first, so they form their quorum again before they learn of the new one. */
    @Test
    void shouldRecoverFromAVoterThatWasBehindAndDisbandTheOldQuorum() throws Exception {
        stop(1);
        create("missed");
        List<String> report = new ArrayList<>();
        assertThatThrownBy(() -> QuorumRecovery.run(config(1), report::add, false, () -> true))
                .hasMessageContainingAll("these are running", "node 2 at", "node 3 at", "node 4 at");
        for (int id : List.of(4, 3, 2)) {
            stop(id);
        }
        assertThat(QuorumRecovery.run(config(1), report::add, false, () -> false))
                .isFalse();
        assertThat(QuorumRecovery.run(config(1), report::add, false, () -> true))
                .isTrue();
        assertThat(report.get(0)).contains("voters      1, 2, 3", "topics      1, with 1 partitions");

        List<TestNode> old = TestNode.startFormatted(List.of(config(2), config(3)));
        nodes.put(2, old.get(0));
        nodes.put(3, old.get(1));
        start(1);

        await().atMost(LIMIT).until(() -> !NodeFormat.votes(config(2)) && !NodeFormat.votes(config(3)));
        for (int id : List.of(2, 3)) { // Their registrations were with the old quorum, so their processes would exit.
            stop(id);
            start(id);
        }
        change(0, 2);
        change(0, 3);
        create("after-the-recovery");
        awaitVoters(1, 2, 3);
        assertThat(nodes.lastEntry().getValue().clusterMetadata().getTopicsList())
                .extracting(topic -> topic.getName())
                .containsExactlyInAnyOrder("first", "after-the-recovery");
    }
}
