// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.cluster.RestartHealth;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pods are written as "old" or "new" with an optional state. Sets of nodes are written as digits. Node 2 is the controller. */
class RolloutPlanTest {
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    @ParameterizedTest
    @CsvSource({"12, 2, drain 1", "123, 2, evict 1", "123, 3, rollout.allowDowntime=true"})
    void shouldDrainANodeThatOnlyASlowReplicaCanReplace(String isr, int minIsr, String step) {
        ClusterState state = cluster("123", "123", "123", isr, minIsr);
        var health = new RestartHealth(DescribeClusterResponse.newBuilder()
                .addProblems(
                        ClusterProblem.newBuilder().setReason("BROKER_SLOW").setSubject("broker=3"))
                .build());

        assertThat(next("old old new", false, () -> new ClusterState(state.quorum(), state.partitions(), health)))
                .contains(step);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # pods                | voters | reachable | replicas | ISR | min | step
            old old old           | 123    | 123       | 123      | 123 | 2   | evict 3
            old old new           | 123    | 123       | 123      | 123 | 2   | evict 1
            new old new           | 123    | 123       | 123      | 123 | 2   | evict 2
            old old old           | 123    | 23        | 123      | 123 | 2   | evict 1
            new old old           | 123    | 23        | 123      | 123 | 2   | quorum would have 1 of the 2 voters
            old old old           | 123    | ''        | 123      | 123 | 2   | quorum has no leader
            old old new           | 123    | 123       | 123      | 12  | 2   | partition t:0 would have 1 of the 2 in-sync
            old old old           | 123    | 123       | 123      | 23  | 2   | evict 1
            old old new           | 123    | 123       | 123      | 12  | 1   | evict 1
            old:unready old old   | 123    | 23        | 123      | 23  | 2   | evict 1
            old:unready old old   | 123    | 12        | 123      | 123 | 2   | quorum would have 1 of the 2 voters
            new new new old       | 123    | 123       | 234      | 34  | 2   | partition t:0 would have 1 of the 2 in-sync
            new new new old       | 123    | 123       | 123      | 12  | 2   | evict 4
            new new old           | 123    | 123       | 3        | 3   | 1   | rollout.allowDowntime=true
            new new old           | 123    | 123       | 123      | 123 | 3   | rollout.allowDowntime=true
            new old new           | 2      | 2         | 123      | 123 | 2   | rollout.allowDowntime=true
            """)
    void shouldStopANodeOnlyIfTheQuorumAndEveryMinimumIsrHold(
            String pods, String voters, String reachable, String replicas, String isr, int minIsr, String step) {
        assertThat(next(pods, false, () -> cluster(voters, reachable, replicas, isr, minIsr)))
                .contains(step);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # pods      | voters | reachable | replicas | ISR | min | step
            new new old | 123    | 123       | 3        | 3   | 1   | evict 3
            new old new | 2      | 2         | 123      | 123 | 2   | evict 2
            new new old | 123    | 123       | 123      | 23  | 2   | see varve why t:0
            new new old | 123    | 23        | 123      | 123 | 2   | see varve quorum status
            """)
    void shouldAllowOnlyTheDowntimeThatWaitingCannotAvoid(
            String pods, String voters, String reachable, String replicas, String isr, int minIsr, String step) {
        assertThat(next(pods, true, () -> cluster(voters, reachable, replicas, isr, minIsr)))
                .contains(step);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            new new new                         | complete
            new new new:unready                 | not ready: varve-3
            old:stopped old old                 | delete 1
            old:stopped old:stopped old:unready | delete 1
            new:unready old:stopped old:unready | delete 2
            old:stopped old new:stopped         | not ready: varve-1, varve-3
            old:restarting old old              | delete 1
            old:restarting old new:unready      | not ready: varve-1, varve-3
            old:stopped old new:restarting      | not ready: varve-1, varve-3
            new:stopped old old                 | not ready: varve-1
            old:absent old old                  | not ready: varve-1
            old:unready old:unready old         | not ready: varve-1, varve-2
            old old new:fresh                   | varve-3 has been ready for less than minReadySeconds (30)
            old                                 | evict 1
            """)
    void shouldDecideWithoutTheClusterWhereThePodsTellEnough(String pods, String step) {
        assertThat(next(pods, false, RolloutPlanTest::unreachable)).contains(step);
    }

    @Test
    void shouldNotTrustARevisionOfAnEarlierGeneration() throws IOException {
        StatefulSet set = StatefulSet.of(new ObjectMapper().readTree("""
                {"metadata": {"generation": 2}, "status": {"observedGeneration": 1, "updateRevision": "old"}}"""));

        assertThat(new RolloutPlan(set, List.of(pod(1, "old")), false, NOW).next(RolloutPlanTest::unreachable))
                .isInstanceOf(RolloutPlan.Wait.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"status": {"phase": "Pending"}}                                                    | STOPPED
            {"status": {"containerStatuses": [{"name": "varve", "state": {"waiting": {}}}]}}    | RESTARTING
            {"status": {"containerStatuses": [{"name": "varve", "state": {"terminated": {}}}]}} | RESTARTING
            {"status": {"containerStatuses": [{"name": "varve", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]}} | STOPPED
            {"status": {"containerStatuses": [{"name": "varve", "state": {"running": {}}}]}}    | RUNNING
            {"status": {"containerStatuses": [{"name": "sidecar", "state": {"waiting": {}}}]}}  | RUNNING
            {"status": {"phase": "Unknown"}}                                                    | RUNNING
            {"metadata": {"deletionTimestamp": "2030-01-01T00:00:00Z"}}                         | ABSENT
            """)
    void shouldCountAPodAsStoppedOnlyWhenItsStatusSaysSo(String json, Pod.State state) throws IOException {
        assertThat(Pod.of(1, new ObjectMapper().readTree(json)).state()).isEqualTo(state);
    }

    private static ClusterState unreachable() {
        throw new AssertionError("the cluster was asked");
    }

    private static String next(String words, boolean allowDowntime, Supplier<ClusterState> cluster) {
        List<Pod> pods = new ArrayList<>();
        for (String word : words.split(" ", -1)) {
            pods.add(pod(pods.size() + 1, word));
        }
        var set = new StatefulSet(2, true, pods.size(), "new", Duration.ofSeconds(30));
        RolloutPlan.Step step = new RolloutPlan(set, pods, allowDowntime, NOW).next(cluster);
        if (step instanceof RolloutPlan.Evict evict) {
            return "evict " + evict.pod().nodeId();
        }
        if (step instanceof RolloutPlan.Drain drain) {
            return "drain " + drain.pod().nodeId();
        }
        if (step instanceof RolloutPlan.Delete delete) {
            return "delete " + delete.pod().nodeId();
        }
        return step instanceof RolloutPlan.Wait wait ? wait.reason() : "complete";
    }

    private static Pod pod(int nodeId, String word) {
        String name = "varve-" + nodeId;
        String revision = word.substring(0, 3);
        return switch (word.substring(3)) {
            case ":absent" -> Pod.absent(nodeId, name);
            case ":stopped" -> new Pod(nodeId, name, "", "", revision, Pod.State.STOPPED, null);
            case ":restarting" -> new Pod(nodeId, name, "", "", revision, Pod.State.RESTARTING, null);
            case ":unready" -> new Pod(nodeId, name, "", "", revision, Pod.State.RUNNING, null);
            case ":fresh" -> new Pod(nodeId, name, "", "", revision, Pod.State.RUNNING, NOW.minusSeconds(29));
            default -> new Pod(nodeId, name, "", "", revision, Pod.State.RUNNING, NOW.minusSeconds(30));
        };
    }

    private static ClusterState cluster(String voters, String reachable, String replicas, String isr, int minIsr) {
        var quorum = DescribeQuorumResponse.newBuilder().setLeader(reachable.isEmpty() ? 0 : 2);
        for (int id : ids("1234")) {
            boolean votes = ids(voters).contains(id);
            quorum.addMembers(QuorumMember.newBuilder()
                    .setNodeId(id)
                    .setRole(votes ? QuorumRole.QUORUM_ROLE_FOLLOWER : QuorumRole.QUORUM_ROLE_OBSERVER)
                    .setState(
                            !votes || ids(reachable).contains(id)
                                    ? QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE
                                    : QuorumMemberState.QUORUM_MEMBER_STATE_UNREACHABLE));
        }
        PartitionListing partition = PartitionListing.newBuilder()
                .setTopic("t")
                .addAllReplicas(ids(replicas))
                .addAllIsr(ids(isr))
                .setMinInsyncReplicas(minIsr)
                .build();
        return new ClusterState(
                quorum.build(), List.of(partition), new RestartHealth(DescribeClusterResponse.getDefaultInstance()));
    }

    private static List<Integer> ids(String digits) {
        return digits.chars().mapToObj(digit -> digit - '0').toList();
    }
}
