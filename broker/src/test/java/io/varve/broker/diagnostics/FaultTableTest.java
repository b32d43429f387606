// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.internal.v1.LinkFailure;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeDiskStatus;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** For each fault, what the health check and the explanations report. Node 1 is asked, and leads the only partition. */
class FaultTableTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final InspectDiskResponse WELL = InspectDiskResponse.getDefaultInstance();

    private final Map<Integer, InspectDiskResponse> reports = new TreeMap<>(Map.of(1, WELL, 2, WELL, 3, WELL));
    private final Map<Integer, String> errors = new TreeMap<>();
    private final Set<Integer> fenced = new TreeSet<>();
    private List<Integer> isr = ALL;
    private int leader = 1;
    private final List<CommandBody> commands = new ArrayList<>();
    private int quorumLeader = 1;

    private String recovery = "balanced";
    private ReplicaState.Builder follower = ReplicaState.newBuilder().setNodeId(3);

    /** @param reasons of the health check's problems, in order; the first has the cause and the next step */
    private record Row(String fault, Consumer<FaultTableTest> inject, String reasons, String cause, String nextStep) {
        @Override
        public String toString() {
            return fault;
        }
    }

    static Stream<Row> faults() {
        String down = "BROKER_DOWN UNDER_REPLICATED";
        String noQuorum = "QUORUM_UNAVAILABLE BROKER_DOWN BROKER_DOWN NOT_ENOUGH_REPLICAS UNDER_REPLICATED";
        return Stream.of(
                new Row(
                        "dead",
                        t -> t.fence(3).silence(3, NodeSurvey.REFUSED),
                        down,
                        "connection refused",
                        "start node 3"),
                new Row("frozen", t -> t.fence(3).silence(3, NodeSurvey.NO_RESPONSE), down, "no response", "resume it"),
                new Row(
                        "cut off",
                        t -> t.fence(3).silence(3, NodeSurvey.NO_RESPONSE),
                        down,
                        "no response",
                        "restore its network"),
                new Row(
                        "cut off from the controller only",
                        t -> t.fence(3).breakLink(3, 1, "timed out"),
                        down,
                        "its link to the controller fails: timed out",
                        "can reach the peer port of node 1"),
                new Row(
                        "unresolvable",
                        t -> t.lag().silence(3, NodeSurvey.UNKNOWN_HOST).breakLink(1, 3, "unknown host (varve-3:7172)"),
                        "LINK_DOWN REPORT_MISSING UNDER_REPLICATED",
                        "unknown host (varve-3:7172)",
                        "make the host name of node 3 resolve on node 1"),
                new Row(
                        "disk full",
                        t -> t.lag().fillDisk(3),
                        "DISK_FULL UNDER_REPLICATED",
                        "5 bytes free",
                        "larger disk"),
                new Row(
                        "out of direct memory, which breaks its link",
                        t -> t.lag().breakLink(1, 3, "reset").lackMemory(3),
                        "DIRECT_MEMORY_EXHAUSTED LINK_DOWN UNDER_REPLICATED",
                        "direct memory",
                        "VARVE_MEMORY"),
                new Row("disk lost", t -> t.loseDisk(3, ""), "DISK_LOST", "node 3", "`varve quorum replace 3`"),
                new Row(
                        "no quorum",
                        t -> t.loseQuorum().silence(2, NodeSurvey.REFUSED).silence(3, NodeSurvey.REFUSED),
                        noQuorum,
                        "its metadata is 42 s old",
                        "start nodes 2, 3: 2 of the 3 voters must run"),
                new Row(
                        "one voter dead, one disk lost",
                        t -> t.loseQuorum().silence(2, NodeSurvey.REFUSED).loseDisk(3, "starting"),
                        noQuorum + " DISK_LOST",
                        "voter 3 has lost its disk",
                        "start node 2:"),
                new Row(
                        "two disks lost",
                        t -> t.loseQuorum().loseDisk(2, "starting").loseDisk(3, "starting"),
                        noQuorum + " DISK_LOST DISK_LOST",
                        "voter 2 has lost its disk",
                        "stop all nodes, and run `varve node recover-quorum` on node 1 (docs/operations/recovery.md)"));
    }

    static Stream<Row> slowNodes() {
        return Stream.of(
                new Row(
                        "slow disk",
                        t -> t.lag().slow(Cause.DISK),
                        "BROKER_SLOW",
                        "node 3 has a slow disk: a flush took 150 ms, against 1.2 ms on other nodes; it is out of the"
                                + " ISR of 1",
                        "check the disk of node 3"),
                new Row(
                        "slow link of an ISR member",
                        t -> t.slow(Cause.LINK),
                        "BROKER_SLOW",
                        "still wait for it",
                        "check the network of node 3"),
                new Row(
                        "slow, and needed to replace a drained node",
                        t -> t.lag().slow(Cause.DISK).commands.add(new SetBrokerDuty(2, Duty.FOLLOW)),
                        "BROKER_SLOW UNDER_REPLICATED",
                        "slow disk",
                        "check the disk"));
    }

    static Stream<Row> stalledNodes() {
        return Map.of(Cause.DISK, "check the disk", Cause.THREAD, "restart node 3", Cause.LINK, "firewall and the MTU")
                .entrySet()
                .stream()
                .map(advice -> new Row(
                        "stalled " + advice.getKey(),
                        t -> t.stall(advice.getKey()).silence(3, NodeSurvey.NO_RESPONSE),
                        "BROKER_STALLED",
                        "node 3 stalled: its part made no progress",
                        advice.getValue()));
    }

    @ParameterizedTest
    @MethodSource({"faults", "slowNodes", "stalledNodes"})
    void shouldNameTheCauseAndTheNextStep(Row row) {
        assertThat(health().getHealthy()).isTrue();
        row.inject().accept(this);

        DescribeClusterResponse health = health();
        ExplainResponse node = explanations().ofNode(3, health);

        assertThat(health.getHealthy()).isFalse();
        assertThat(health.getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly(row.reasons().split(" "));
        assertThat(health.getProblems(0).getMessage()).contains(row.cause());
        assertThat(health.getProblems(0).getNextStep()).contains(row.nextStep());
        assertThat(node.getProblems(0)).isEqualTo(health.getProblems(0));
        assertThat(topic().getProblemsList().isEmpty()).isEqualTo(row.reasons().equals("DISK_LOST"));
        assertThat(health.toString() + node + topic()).doesNotContain("by itself", "clears", "no action");
    }

    @Test
    void shouldNotCountDeadNodesAsAliveWithoutAQuorum() {
        leader = 2;
        loseQuorum().silence(2, NodeSurvey.REFUSED).silence(3, NodeSurvey.NO_RESPONSE);

        DescribeClusterResponse health = health();

        assertThat(health.getAliveNodesList()).containsExactly(1);
        assertThat(health.getPartitions().getOffline()).isEqualTo(1);
        assertThat(health.getStaleMetadata().getSinceMs()).isEqualTo(42_000);
        assertThat(topic().getSummary()).startsWith("according to stale metadata");
        assertThat(topic().getProblems(1).getMessage()).contains("its leader, node 2, is not serving");
    }

    @ParameterizedTest
    @CsvSource({"0, QUORUM_UNAVAILABLE", "2, METADATA_STALE"})
    void aNodeThatReachesNoPeerSuspectsItselfAndCallsNoOtherNodeDown(int knownLeader, String reason) {
        leader = 2;
        quorumLeader = knownLeader;
        reports.put(1, WELL.toBuilder().setMetadataStale(true).build());
        silence(2, NodeSurvey.NO_RESPONSE).silence(3, "connection timed out");

        assertThat(health().getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly(reason, "PEERS_UNREACHABLE");
        for (Object response : List.of(health(), topic(), explanations().ofNode(2, health()))) {
            assertThat(response.toString())
                    .contains("cannot tell", "restore the network to node 1")
                    .doesNotContain("is not serving", "neither be read", "can be elected", "quorum first");
        }
    }

    @Test
    void shouldNotAdviseAReplacementThatNeedsTheLostQuorum() {
        loseQuorum().loseDisk(2, "starting").loseDisk(3, "starting");

        assertThat(health().toString() + explanations().ofNode(2, health())).doesNotContain("quorum replace");
    }

    @Test
    void shouldNotAdviseARecoveryWhileAnotherNodeIsTheController() {
        loseQuorum().reports.put(2, WELL.toBuilder().setActiveController(true).build());

        assertThat(health().getStaleMetadata().getReason()).isEqualTo("METADATA_STALE");
        assertThat(health().toString()).doesNotContain("recover-quorum");
    }

    @Test
    void shouldLeaveADeadControllerToTheElectionThatHasJustBegun() {
        quorumLeader = 0;
        silence(3, NodeSurvey.REFUSED);

        assertThat(health().getProblemsList())
                .singleElement()
                .satisfies(problem ->
                        assertThat(problem.getMessage()).contains("may be out of date", "voter 3 does not answer"));
    }

    @Test
    void aNodeThatMissesAProbeStaysAliveButIsAProblem() {
        silence(3, NodeSurvey.NO_RESPONSE).breakLink(2, 3, "timed out");

        assertThat(health().getAliveNodesList()).isEqualTo(ALL);
        assertThat(health().getProblemsList())
                .isEqualTo(topic().getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("REPORT_MISSING");
        assertThat(health().getProblems(0).getNextStep()).doesNotContain("start");
        assertThat(health().getNoticesList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("LINK_DOWN");
    }

    @Test
    void shouldCarryTheErrorOfALinkIntoTheExplanationOfAPartition() {
        lag().breakLink(1, 3, "unknown host (varve-3:7172)");

        assertThat(topic().getProblems(0).getMessage())
                .endsWith("cannot replicate to node 3: unknown host (varve-3:7172)");
    }

    @Test
    void aStallMarkDoesNotHideTheErrorOfTheLinkThatCausedIt() {
        lag().stall(Cause.LINK).breakLink(1, 3, "unknown host (varve-3:7172)");

        assertThat(topic().toString()).contains("BROKER_STALLED", "unknown host", "host name of node 3 resolve");
    }

    @Test
    void shouldSayThatNoActionIsNeededOnlyOfAReplicaThatMakesProgress() {
        lag().follower.setSession(ReplicaSession.REPLICA_SESSION_CATCH_UP).setLagRecords(500);
        assertThat(topic().getProblems(0).getNextStep()).contains("if nothing changes");
        assertThat(explanations().ofNode(3, health()).getProblemsList()).isNotEmpty();

        follower.setBytesPerSecond(1000);
        assertThat(topic().getProblems(0).getNextStep()).startsWith("no action is needed");

        follower.setFallsBehind(true);
        assertThat(topic().getProblems(0).getNextStep()).startsWith("slow the producers down");
    }

    @Test
    void shouldReportTheFullDiskOfALeaderWhoseReplicasAreInSync() {
        fillDisk(1);

        assertThat(topic().getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("DISK_FULL");
    }

    @Test
    void aTopicWhoseReplicasAreInSyncIsExplainedByTheMemoryOfItsNodes() {
        lackMemory(3);
        lackMemory(4);

        assertThat(topic().getProblemsList())
                .extracting(ClusterProblem::getSubject)
                .containsExactly("broker=3");
    }

    @Test
    void shouldNameTheCommandForAPartitionThatWaitsForAnOperator() {
        leader = 0;
        isr = List.of();
        recovery = "manual";

        assertThat(List.of(health().getProblems(0), topic().getProblems(0)))
                .allSatisfy(problem -> assertThat(problem.getNextStep())
                        .contains("an operator chooses", "`varve partition recover orders:0`"));
    }

    @Test
    void shouldNameTheMissingReplicaAndTheCommandForACautiousRecovery() { // P31
        leader = 0;
        isr = List.of();
        recovery = "cautious";
        fenced.add(3);
        reports.remove(3);
        errors.put(3, NodeSurvey.REFUSED);

        assertThat(List.of(health().getProblemsList(), topic().getProblemsList()))
                .allSatisfy(problems -> assertThat(problems)
                        .anySatisfy(problem -> assertThat(problem.getNextStep())
                                .contains("start node 3", "`varve partition recover orders:0`")));
    }

    @Test
    void shouldNotLetAClientRetryAnUnknownTopic() {
        try (TestBroker node = new TestBroker()) {
            var request = ExplainRequest.newBuilder().setTopic("billing").build();

            var error = node.broker
                    .diagnostics()
                    .explain(Caller.cluster(), request)
                    .handle((ok, failure) -> BrokerException.errorOf(failure))
                    .join();

            assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(error.getRetriable()).isFalse();
        }
    }

    @Test
    void aMarkedNodeThatHasRecoveredIsShownWithTheTimeLeft() {
        stall(Cause.THREAD)
                .reports
                .put(1, WELL.toBuilder().putMarkLeftMs(3, 11_500).build());

        assertThat(health().getProblems(0).getMessage()).contains("it has recovered", "another 12 s");
        assertThat(health().getProblems(0).getNextStep()).startsWith("wait");
    }

    @Test
    void aReplicaThatWaitsToRejoinIsShownWithItsReasonAndTheTimeLeft() {
        lag().follower.setSession(ReplicaSession.REPLICA_SESSION_STREAM).setLagRecords(2);
        follower.setRejoinWaitMs(200_000).setRejoinWaitReason("it flaps");
        var seen = InspectPartitionResponse.newBuilder().addReplicas(follower).build();

        var notices = RejoinNotices.of(snapshot().image(), (topic, p) -> CompletableFuture.completedFuture(seen));

        assertThat(List.of(notices.join().get(0), topic().getProblems(0)))
                .allSatisfy(one -> assertThat(one.getMessage())
                        .endsWith("node 3 must keep up for another 200 s before it rejoins the ISR, because it flaps"));
    }

    private FaultTableTest stall(Cause cause) {
        commands.add(
                new SetSlowness(new BrokerRef(3, 103), Optional.of(Slowness.ofStall(cause, "part", 2_000_000_000L))));
        return this;
    }

    private FaultTableTest fence(int node) {
        fenced.add(node);
        return lag();
    }

    private FaultTableTest slow(Cause cause) {
        commands.add(new SetSlowness(new BrokerRef(3, 103), Optional.of(new Slowness(cause, 150_000, 1_200, 0))));
        return this;
    }

    private FaultTableTest lag() {
        isr = List.of(1, 2);
        return this;
    }

    private FaultTableTest silence(int node, String error) {
        reports.remove(node);
        errors.put(node, error);
        return this;
    }

    private FaultTableTest breakLink(int from, int to, String error) {
        var link = LinkFailure.newBuilder().setNodeId(to).setError(error).setDownMs(60_000);
        reports.put(from, WELL.toBuilder().addLinkFailures(link).build());
        return this;
    }

    private void lackMemory(int node) {
        var problem = HealthReason.DIRECT_MEMORY_EXHAUSTED.finding(
                "broker=" + node, "no direct memory", 0, 0, "raise VARVE_MEMORY");
        reports.put(node, WELL.toBuilder().addMemoryProblems(problem).build());
    }

    private void fillDisk(int node) {
        var disk = NodeDisk.newBuilder()
                .setStatus(NodeDiskStatus.NODE_DISK_STATUS_FULL)
                .setMessage("5 bytes free");
        reports.put(node, WELL.toBuilder().setDisk(disk).build());
    }

    private FaultTableTest loseDisk(int node, String starting) {
        var report = WELL.toBuilder().setStarting(starting);
        NodeProblems.addWarning(report, node, HealthReason.DISK_LOST, "run varve quorum replace");
        reports.put(node, report.build());
        return this;
    }

    private FaultTableTest loseQuorum() {
        quorumLeader = 0;
        reports.put(1, WELL.toBuilder().setMetadataAgeMs(42_000).build());
        return this;
    }

    private ClusterSnapshot snapshot() {
        TestImage image = new TestImage();
        ALL.forEach(node -> image.node(node, fenced.contains(node)));
        var configs = new TreeMap<>(Map.of(TopicConfigCatalog.UNCLEAN_RECOVERY, recovery));
        image.plus(new TopicRecord(TestImage.topicId("orders"), "orders", configs, Durability.FLUSHED))
                .partition("orders", leader, ALL, isr);

        commands.forEach(command -> image.apply(MetadataCommand.unfenced(command)));
        var quorum = DescribeQuorumResponse.newBuilder().setLeader(quorumLeader).build();
        return new ClusterSnapshot(
                image.get(),
                Set.copyOf(ALL),
                quorum,
                new NodeSurvey(1, reports, errors),
                true,
                System.currentTimeMillis());
    }

    private DescribeClusterResponse health() {
        return new HealthCheck(snapshot(), new FencedNodeTracker(() -> MetadataImage.EMPTY, () -> 0))
                .describe("cluster");
    }

    private Explanations explanations() {
        return new Explanations(snapshot(), new FencedNodeTracker(() -> MetadataImage.EMPTY, () -> 0));
    }

    private ExplainResponse topic() {
        var seen = InspectPartitionResponse.newBuilder().addReplicas(follower).build();
        var descriptions = new PartitionDescriptions((topic, partition) -> CompletableFuture.completedFuture(seen));
        return explanations()
                .ofTopic("orders", OptionalInt.empty(), descriptions)
                .join();
    }
}
