// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Source;
import io.varve.mirror.link.MirrorCore;
import io.varve.mirror.link.TaskSettings;
import io.varve.proto.internal.v1.ForwardPromotionResponse;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.PartitionLeaderState;
import io.varve.proto.internal.v1.ReadLeaderStatesRequest;
import io.varve.proto.internal.v1.ReadLeaderStatesResponse;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.CheckMirrorResponse;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateMirrorResponse;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PauseMirrorRequest;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.ResumeMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** This is node 1. Node 2 leads the topic {@code orders} and the offsets topic, and so runs the link's task. */
class LinkOperationsTest {
    private static final MirrorSettings ALL =
            MirrorSettings.newBuilder().addTopics("*").addGroups("*").build();

    private final TestImage image =
            new TestImage().nodes(1, 2).topic("orders").partition("orders", 2, List.of(2), List.of(2));

    @AutoClose
    private final TestBroker node = new TestBroker(image, false, 1);

    private final Caller admin = node.security.user("admin").during("test", "", Caller.DEFAULT_TIMEOUT);
    private final List<String> audited = new CopyOnWriteArrayList<>();
    private final Map<Integer, ReadMirrorProgressResponse> progress = new TreeMap<>();
    private final CheckMirrorResponse.Builder check =
            CheckMirrorResponse.newBuilder().setSourceClusterId("source");
    private final Map<String, TaskCalls.Running> tasks = new TreeMap<>();
    private final TaskContext context = new TaskContext(
            node.broker,
            new Controller(command -> CompletableFuture.completedFuture(image.apply(command)), image, UUID::randomUUID),
            link -> new CompletableFuture<>());
    private final LinkOperations operations = new LinkOperations(
            new TaskCalls(context, tasks::get),
            new LinkOperations.Comparisons(
                    (caller, request) -> CompletableFuture.completedFuture(check.build()),
                    (caller, request) -> CompletableFuture.completedFuture(VerifyMirrorResponse.getDefaultInstance()),
                    (caller, request) ->
                            CompletableFuture.completedFuture(CopyMirrorAclsResponse.getDefaultInstance())),
            (caller, what) -> audited.add(what));

    LinkOperationsTest() {
        image.coordinate(GroupSettings.TOPIC);
        image.leader(GroupSettings.TOPIC.name(), 2);
        node.peers.service = (request, timeout) -> progress(request);
    }

    private CreateMirrorResponse create(String name, MirrorSettings settings) {
        return operations
                .createMirror(
                        admin,
                        CreateMirrorRequest.newBuilder()
                                .setName(name)
                                .setSettings(settings)
                                .build())
                .join();
    }

    private void mirrorOrders() {
        create("old", ALL);
        image.plus(new MetadataRecord.TopicModeRecord(
                TestImage.topicId("orders"), TopicMode.mirror("old", new UUID(9, 9), 1)));
        var orders = MirrorPartitionProgress.newBuilder()
                .setTopic("orders")
                .setSourceStartOffset(10)
                .setEndOffset(40)
                .setSourceEndOffset(100);
        progress.put(
                2, ReadMirrorProgressResponse.newBuilder().addPartitions(orders).build());
    }

    private void loseSource() {
        var report = progress.get(2).toBuilder();
        report.getPartitionsBuilder(0).setBlocker("connection refused");
        progress.put(2, report.build());
    }

    private CompletableFuture<ReadMirrorProgressResponse> progress(Message request) {
        return request instanceof ReadMirrorProgressRequest && progress.containsKey(2)
                ? CompletableFuture.completedFuture(progress.get(2))
                : null;
    }

    private TopicMode mode() {
        return image.get().topic("orders").orElseThrow().mode();
    }

    private MirrorDescription describe() {
        return operations
                .describeMirrors(DescribeMirrorsRequest.getDefaultInstance())
                .join()
                .getLinks(0);
    }

    /** Node 2 answers only for its leader, with these states and then always with the last. */
    private void leaderIs(PartitionLeaderState.Builder... states) {
        Queue<PartitionLeaderState.Builder> next = new ConcurrentLinkedQueue<>(List.of(states));
        node.peers.service = (request, timeout) -> request instanceof ReadLeaderStatesRequest
                ? CompletableFuture.completedFuture(ReadLeaderStatesResponse.newBuilder()
                        .addPartitions(next.size() > 1 ? next.remove() : next.element())
                        .build())
                : progress(request);
    }

    private static PartitionLeaderState.Builder leader() {
        return PartitionLeaderState.newBuilder().setLeaderEpoch(4).setIsCommitted(true);
    }

    @Test
    void shouldCreateALinkOnlyIfTheCheckPassesAndAcceptTheSameRequestAgain() {
        check.addProblemsBuilder().setReason("UNREACHABLE");
        assertThat(create("old", ALL).getCreated()).isFalse();
        assertThat(image.get().links()).isEmpty();

        check.clearProblems();
        assertThat(create("old", ALL).getCreated()).isTrue();
        assertThat(create("old", ALL)).isEqualTo(CreateMirrorResponse.getDefaultInstance());

        assertThatThrownBy(() -> create("old", ALL.toBuilder().setAdopt(true).build()))
                .hasMessageContaining("old");
        assertThat(describe().getSettings()).isEqualTo(ALL);
        assertThat(audited).singleElement().asString().startsWith("created link old to cluster source");
    }

    @Test
    void shouldRefuseABadName() {
        assertThatThrownBy(() -> create("my link", ALL))
                .isInstanceOf(BrokerException.class)
                .hasMessageContaining("name");

        assertThat(operations
                        .describeMirrors(DescribeMirrorsRequest.getDefaultInstance())
                        .join()
                        .getLinksList())
                .isEmpty();
        assertThat(node.peers.called).isEmpty();
    }

    @Test
    void shouldKeepTheSettingsThatAnOlderClientDoesNotKnow() {
        create("old", ALL.toBuilder().setCluster(true).build());
        var request = AlterMirrorRequest.newBuilder().setName("old").setSettings(ALL);
        operations.alterMirror(admin, request.build()).join();
        operations.alterMirror(admin, request.clone().setBase(ALL).build()).join();
        assertThat(describe().getSettings().getCluster()).isTrue();
        operations
                .alterMirror(
                        admin,
                        request.setSettings(ALL.toBuilder().setCluster(false)).build())
                .join();
        assertThat(describe().getSettings()).isEqualTo(ALL);
    }

    @Test
    void shouldNotReportTheOldLagOfARecreatedTopic() {
        var response = PromoteMirrorResponse.newBuilder();
        var before = MirrorDescription.newBuilder();
        for (String name : List.of("paused", "following")) {
            response.addTopicsBuilder().setName(name).setLag(-1);
            before.addTopicsBuilder().setName(name).setLag(0);
        }
        before.getTopicsBuilder(0).setPauseReason("SOURCE_RECREATED");

        assertThat(ModeChanges.withLag(response.build(), before.build()).getTopicsList())
                .map(topic -> topic.getLag())
                .containsExactly(-1L, 0L);
    }

    @Test
    void shouldAlterAndDeleteALink() {
        create("old", ALL);
        var settings = ALL.toBuilder().putConfigs("retention.ms", "1d");
        operations
                .alterMirror(
                        admin,
                        AlterMirrorRequest.newBuilder()
                                .setName("old")
                                .setSettings(settings)
                                .build())
                .join();
        assertThat(describe().getSettings().getConfigsMap()).isEqualTo(Map.of("retention.ms", "86400000"));

        var delete = DeleteMirrorRequest.newBuilder().setName("old").build();

        assertThat(operations.deleteMirror(admin, delete).join().getDeleted()).isTrue();
        assertThat(operations.deleteMirror(admin, delete).join().getDeleted()).isFalse();
    }

    @Test
    void shouldKeepTheChangesOfTwoCallersWhoReadTheSameSettings() {
        MirrorSettings base = ALL.toBuilder()
                .addExcludedTopics("tmp")
                .putConfigs("retention.ms", "1")
                .putConfigs("retention.bytes", "2")
                .build();
        create("old", base);
        var first = base.toBuilder().setThrottleBytesPerSecond(9).removeConfigs("retention.bytes");
        var second = base.toBuilder()
                .clearExcludedTopics()
                .putConfigs("retention.ms", "3")
                .putConfigs("segment.ms", "60000");
        var request = AlterMirrorRequest.newBuilder().setName("old").setBase(base);

        operations.alterMirror(admin, request.setSettings(first).build()).join();
        var response = operations
                .alterMirror(admin, request.setSettings(second).build())
                .join();

        assertThat(describe().getSettings())
                .isEqualTo(response.getSettings())
                .isEqualTo(second.setThrottleBytesPerSecond(9)
                        .removeConfigs("retention.bytes")
                        .build());
    }

    @Test
    void shouldPauseTopicsAndTheLinkAndResumeBoth() {
        mirrorOrders();
        var pause = PauseMirrorRequest.newBuilder().setName("old");
        operations.pauseMirror(admin, pause.build()).join();
        operations.pauseMirror(admin, pause.addTopics("ord*").build()).join();
        assertThat(describe().getPauseReason()).isEqualTo("OPERATOR");
        assertThat(describe().getTopics(0).getPauseReason()).isEqualTo("OPERATOR");
        assertThatThrownBy(() ->
                        operations.pauseMirror(admin, pause.addTopics("oders").build()))
                .hasMessage("no mirror topic of link old matches oders");

        var resume = ResumeMirrorRequest.newBuilder()
                .setName("old")
                .setAcceptLoss(true)
                .build();

        assertThat(operations.resumeMirror(admin, resume).join().getTopicsList())
                .containsExactly("orders");
        assertThat(operations.resumeMirror(admin, resume).join().getTopicsList())
                .isEmpty();
        assertThat(describe().getPauseReason()).isEmpty();
        assertThat(mode().acceptLoss()).isTrue();
    }

    @Test
    void shouldDescribeTheLagWhileTheTasksNodeIsDownAndNotCallAnUnknownLagZero() {
        mirrorOrders();

        assertThat(describe().getTopics(0).getLag()).isEqualTo(60);
        assertThat(describe().getTopics(0).getCopied()).isEqualTo(30);
        assertThat(describe().getErrorsList())
                .extracting(MirrorFinding::getReason)
                .containsExactly("NODE_UNAVAILABLE");
        loseSource();
        assertThat(describe().getTopics(0).getLag()).isEqualTo(-1);
        progress.clear();
        assertThat(describe().getTopics(0).getLag()).isEqualTo(-1);
    }

    @Test
    void shouldSendAPlannedPromotionToTheTasksNodeAndWaitForTheLeaders() {
        mirrorOrders();
        var promoted = PromoteMirrorResponse.newBuilder()
                .addTopics(MirrorTopicDescription.newBuilder().setName("orders"))
                .build();
        node.peers.script(
                2,
                request -> ForwardPromotionResponse.newBuilder()
                        .setResponse(promoted)
                        .build());
        leaderIs(leader(), leader().setIsWritable(true));

        assertThat(operations
                        .promoteMirror(
                                admin,
                                PromoteMirrorRequest.newBuilder().setName("old").build())
                        .join())
                .isEqualTo(promoted);
        assertThat(node.peers.called).hasSize(3);
        assertThat(audited).contains("promoted topics [*] of link old");
    }

    @Test
    void shouldForceAPromotionHereWhileTheTasksNodeIsDown() {
        mirrorOrders();
        leaderIs(leader().setIsWritable(true));
        loseSource();
        Source unused = (Source) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Source.class}, (self, method, arguments) -> {
                    throw new AssertionError("a forced promotion called the source");
                });
        try (Loop loop = LoopThread.factory().open("mirror-old", () -> {})) {
            var port = new BrokerTaskPort(context, "old");
            MirrorCore core = CompletableFuture.supplyAsync(
                            () -> new MirrorCore("old", 1, TaskSettings.of(1 << 20), loop, unused, port), loop::post)
                    .join();
            tasks.put("old", new TaskCalls.Running(core, loop::post));

            var response = operations
                    .promoteMirror(
                            admin,
                            PromoteMirrorRequest.newBuilder()
                                    .setName("old")
                                    .setForce(true)
                                    .build())
                    .join();

            assertThat(response.getTopics(0).getLag()).isEqualTo(60);
            assertThat(response.getWarningsList())
                    .extracting(MirrorFinding::getReason)
                    .containsExactly("GROUPS_UNKNOWN", "NO_CHECKPOINT", "STATE_NOT_SELECTED");
            assertThat(mode().isWritable()).isTrue();
        }
    }

    @Test
    void shouldDemoteOnlyWhenTheLogIsCommittedAndHasNoOpenTransaction() {
        var demote = DemoteTopicsRequest.newBuilder().addTopics("*");
        assertThat(operations
                        .demoteTopics(admin, demote.clone().setPreview(true).build())
                        .join()
                        .getTopicsList())
                .containsExactly("orders");
        assertThat(mode().isWritable()).isTrue();
        leaderIs(leader().setOpenTransactions(1));
        assertThatThrownBy(() -> operations
                        .demoteTopics(admin.during("test", "", Duration.ZERO), demote.build())
                        .join())
                .hasMessageEndingWith("the topics are read-only, but partition orders:0 still has an open transaction");

        node.peers.called.clear();
        leaderIs(leader().setIsWritable(true), leader().setIsCommitted(false), leader());
        operations.demoteTopics(admin, demote.build()).join();
        assertThat(node.peers.called).hasSize(3);

        leaderIs(leader().setIsWritable(true));
        operations.demoteTopics(admin, demote.setUndo(true).build()).join();
        assertThat(mode().isWritable()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("managingMethods")
    void shouldAuditEachMethodAndRequireASuperUserOnlyWhileAclsAreEnforced(String rpc) throws Exception {
        Class<?> type = Class.forName("io.varve.proto.v1." + rpc + "Request");
        Object request = type.getMethod("getDefaultInstance").invoke(null);
        var method = LinkOperations.class.getMethod(
                Character.toLowerCase(rpc.charAt(0)) + rpc.substring(1), Caller.class, type);
        Function<Caller, String> refusal = caller -> {
            Throwable thrown = catchThrowable(() -> method.invoke(operations, caller, request));
            return thrown == null ? "" : String.valueOf(thrown.getCause());
        };

        assertThat(refusal.apply(admin)).doesNotContain("may not");
        assertThat(node.security.audit).anyMatch(line -> line.contains("allowed"));

        node.security.enforce();
        assertThat(refusal.apply(Caller.cluster())).doesNotContain("may not");
        assertThat(refusal.apply(admin)).endsWith("User:admin may not manage mirroring: only super users may");

        node.security.allow("admin", Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, "kafka-cluster");
        assertThat(refusal.apply(admin)).endsWith("User:admin may not manage mirroring: only super users may");
    }

    static Stream<String> managingMethods() {
        return CreateMirrorRequest.getDescriptor().getFile().findServiceByName("MirrorService").getMethods().stream()
                .map(MethodDescriptor::getName)
                .filter(name -> !name.equals("DescribeMirrors"));
    }
}
