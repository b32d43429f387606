// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestNodeState;
import io.varve.broker.fixture.TestPeers;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionRequest;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.internal.v1.InspectQuorumRequest;
import io.varve.proto.internal.v1.InspectQuorumResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import io.varve.replication.PartitionStatus;
import io.varve.replication.PartitionView;
import io.varve.replication.Role;
import io.varve.replication.leader.FollowerView;
import io.varve.replication.leader.RejoinWait;
import io.varve.replication.protocol.PeerStream;
import io.varve.storage.EpochEntry;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Node 1 is queried, node 2 answers, and node 3 is unreachable. */
class NodeQueriesTest {

    private static final MetadataImage IMAGE = new TestImage()
            .nodes(1, 2, 3)
            .topic("orders")
            .partition("orders", 1, List.of(1, 2), List.of(1, 2))
            .partition("orders", 2, List.of(2, 1), List.of(1, 2))
            .partition("orders", 3, List.of(3, 1), List.of(1, 3))
            .get();

    private final TestPeers peers = new TestPeers().script(2, request -> {
        TestNodeState second = new TestNodeState(2, Set.of(1, 2, 3), 2);
        if (request instanceof InspectQuorumRequest) {
            return InspectQuorumResponse.newBuilder()
                    .setQuorum(second.quorum().join())
                    .build();
        }
        return request instanceof InspectPartitionRequest
                ? second.partition(new UUID(0, 0), 0).join()
                : second.report();
    });

    @Test
    void shouldQueryTheLeaderOfEachPartition() {
        assertThat(partition(0).getView().getNodeId()).isEqualTo(1);
        assertThat(peers.called).isEmpty();
        assertThat(partition(1).getView().getNodeId()).isEqualTo(2);
        assertThat(queries(Set.of(1, 2, 3), 2).quorum().join().getCommitIndex()).isEqualTo(200);
    }

    @Test
    void shouldNameALeaderThatDoesNotAnswer() {
        assertThat(partition(2).hasView()).isFalse();
        assertThat(partition(2).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(partition(2).getError().getMessage())
                .isEqualTo("node 3, the leader of partition 2, did not respond to this node: its address is not known");
        DescribeQuorumResponse quorum = queries(Set.of(1, 2, 3), 3).quorum().join();
        assertThat(quorum.getCommitIndex()).isEqualTo(100);
        assertThat(quorum.getError().getMessage()).contains("node 3, the leader of the metadata quorum");
    }

    @Test
    void shouldPassOnTheErrorOfANodeThatNoLongerLeads() {
        peers.script(
                2,
                request -> LeaderDescriptions.missing(
                        ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "not here")));

        assertThat(partition(1).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void shouldAskAVoterWhenItHasNoVoteItself() {
        assertThat(queries(Set.of(2, 3), 0).quorum().join().getCommitIndex()).isEqualTo(200);
        assertThat(queries(Set.of(3), 0).quorum().join().getError().getMessage())
                .contains("node 3, a voter of the metadata quorum");
    }

    @Test
    void shouldCollectTheReportsOfTheNodesThatAnswer() {
        assertThat(queries(Set.of(1), 1).reports(IMAGE).join()).containsOnlyKeys(1, 2);
    }

    @Test
    void aSurveyAsksALiveNodeAgainWhileItsChannelReconnects() {
        var calls = new AtomicLong();
        peers.script(3, request -> {
            if (calls.incrementAndGet() == 1) {
                throw new IllegalStateException("UNAVAILABLE: io exception");
            }
            return InspectDiskResponse.getDefaultInstance();
        });

        assertThat(queries(Set.of(1), 1).survey(IMAGE).join().reports()).containsOnlyKeys(1, 2, 3);
    }

    @Test
    void shouldTellOfAFollowerWhatItsSessionKnows() {
        InspectPartitionResponse told = LeaderDescriptions.of(
                2,
                new PartitionView(
                        new PartitionStatus(
                                Role.LEADING, "", 5, 7, new PartitionStatus.Positions(100, 180, 200, 200, 1_000)),
                        List.of(1, 2),
                        List.of(
                                follower(1, FollowerView.State.STREAM, PeerStream.DATA, 190, 40),
                                follower(3, FollowerView.State.STREAM, PeerStream.CATCH_UP, 110, 900),
                                follower(4, FollowerView.State.PROBE, PeerStream.DATA, 0, 0)),
                        List.of(new RejoinWait(3, true, TimeUnit.SECONDS.toNanos(20))),
                        TimeUnit.MILLISECONDS.toNanos(1_012)),
                List.of(new EpochEntry(5, 120)),
                "ok");

        assertThat(told.getView().getEpochs(0).getStartOffset()).isEqualTo(120);
        assertThat(told.getReplicasList())
                .extracting(ReplicaState::getSession)
                .containsExactly(
                        ReplicaSession.REPLICA_SESSION_LEADER,
                        ReplicaSession.REPLICA_SESSION_STREAM,
                        ReplicaSession.REPLICA_SESSION_CATCH_UP,
                        ReplicaSession.REPLICA_SESSION_PROBE);
        ReplicaState near = told.getReplicasList().get(1);
        assertThat(near.getLagRecords()).isEqualTo(10);
        assertThat(near.getLagBytes()).isEqualTo(100);
        assertThat(near.getLagMs()).isEqualTo(12);
        assertThat(near.getInFlightBytes()).isEqualTo(40);
        assertThat(near.getBytesPerSecond()).isEqualTo(-1);
        ReplicaState far = told.getReplicasList().get(2);
        assertThat(far.getBytesPerSecond()).isEqualTo(998);
        assertThat(far.getFallsBehind()).isTrue();
        assertThat(far.getRejoinWaitMs()).isEqualTo(20_000);
        assertThat(far.getRejoinWaitReason()).contains("repeatedly");
        assertThat(told.getReplicasList().get(3).getLogEndOffset()).isEqualTo(-1);
    }

    private static FollowerView follower(
            int node, FollowerView.State state, PeerStream stream, long end, long inFlightBytes) {
        return new FollowerView(
                node,
                1,
                state,
                stream,
                new FollowerView.Match(end, end),
                stream == PeerStream.CATCH_UP
                        ? new FollowerView.CatchUp(10_000, TimeUnit.SECONDS.toNanos(-9), 80)
                        : null,
                inFlightBytes,
                TimeUnit.SECONDS.toNanos(1));
    }

    private InspectPartitionResponse partition(int number) {
        UUID topic = TestImage.topicId("orders");
        return queries(Set.of(1, 2, 3), 2)
                .partition(topic, IMAGE.partition(topic, number).orElseThrow())
                .join();
    }

    private NodeQueries queries(Set<Integer> voters, int quorumLeader) {
        return new NodeQueries(1, new TestNodeState(1, voters, quorumLeader), peers);
    }
}
