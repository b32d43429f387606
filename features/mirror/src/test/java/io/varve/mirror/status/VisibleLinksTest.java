// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class VisibleLinksTest {
    private static final long FIVE_MINUTES = 300_000;

    private final TestBroker node = new TestBroker().topics("orders", "prices", "plain");
    private final MirrorDescription.Builder link =
            MirrorDescription.newBuilder().setName("old").setSynced(true);
    private final MirrorTopicDescription.Builder orders = following("orders");
    private final MirrorTopicDescription.Builder prices = following("prices");
    private Supplier<CompletableFuture<DescribeMirrorsResponse>> described = () -> CompletableFuture.completedFuture(
            DescribeMirrorsResponse.newBuilder().addLinks(link.build()).build());

    private final VisibleLinks links = new VisibleLinks(request -> described.get());

    @BeforeEach
    void serve() {
        node.broker.diagnostics().add(new MirrorNotices(links));
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void shouldRequireThePermissionToDescribeTheCluster() {
        node.security.enforce();

        assertThatThrownBy(() -> links.describeMirrors(
                        node.security.user("viewer"), DescribeMirrorsRequest.getDefaultInstance()))
                .hasMessage("User:viewer may not describe the cluster");
    }

    @Test
    void shouldHideTheTopicsAndGroupsThatTheCallerMayNotDescribe() {
        node.security
                .enforce()
                .allow("viewer", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_CLUSTER, "kafka-cluster")
                .allow("viewer", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "orders");
        prices.setPauseReason("DIVERGED");
        link.setCheckpointBlocker("prices:0 is behind").addPromotedGroups("payroll");
        link.addSkippedBuilder().setSubject("group=payroll");
        link.addErrorsBuilder().setSubject("partition=prices:0").setMessage("prices:0 is denied");
        link.addErrorsBuilder().setReason("DENIED").setMessage("cannot describe the source topic secret");
        link.getSettingsBuilder().addTopics("secret").addGroups("payroll");

        DescribeMirrorsResponse seen = links.describeMirrors(
                        node.security.user("viewer"), DescribeMirrorsRequest.getDefaultInstance())
                .join();

        assertThat(seen.toString()).contains("orders", "DENIED").doesNotContain("prices", "payroll", "secret");
    }

    @Test
    void shouldKeepTheLagOfOtherTopicsWhileANodeReportsAnError() {
        orders.setLag(4);
        prices.setLag(-1);
        link.addErrorsBuilder().setReason("NOT_AUTHORIZED").setSubject("node=1");

        assertThat(lags()).containsExactly(4L, -1L);
    }

    @Test
    void shouldTellThatTheClusterSupportsWholeClusterLinks() {
        var all = DescribeMirrorsResponse.newBuilder().setSupportsCluster(true).build();
        described = () -> CompletableFuture.completedFuture(all);

        assertThat(links.describeMirrors(Caller.cluster(), DescribeMirrorsRequest.getDefaultInstance()))
                .isCompletedWithValue(all);
    }

    private List<Long> lags() {
        var all = links.describe(Caller.cluster(), DescribeMirrorsRequest.getDefaultInstance())
                .join();
        return all.getLinks(0).getTopicsList().stream()
                .map(MirrorTopicDescription::getLag)
                .toList();
    }

    @Test
    void shouldReportALinksProblemsAsNoticesOfTheCluster() {
        DescribeClusterResponse before = health();
        prices.setPauseReason("STALE").setMessage("it may have missed tombstones");
        orders.setSourceWritesAfterPromotion(3);
        link.setCheckpointAgeMs(FIVE_MINUTES).setCheckpointBlocker("orders:1 has an open transaction");
        link.addErrorsBuilder().setReason("UNREACHABLE").setMessage("kafka:9092 said \u001b[2J\nok");

        DescribeClusterResponse health = health();

        assertThat(before.getNoticesList())
                .noneMatch(notice -> notice.getReason().startsWith("MIRROR_"));
        assertThat(health.getProblemsList())
                .extracting(ClusterProblem::getReason)
                .isEqualTo(before.getProblemsList().stream()
                        .map(ClusterProblem::getReason)
                        .toList());
        assertThat(health.getNoticesList())
                .extracting(ClusterProblem::getMessage)
                .contains(
                        "link old paused topic prices as STALE: it may have missed tombstones",
                        "link old: kafka:9092 said  [2J ok",
                        "link old last copied committed offsets 5 minutes ago: orders:1 has an open transaction",
                        "since the promotion of topic orders, the source of link old has gained 3 offsets that are not copied");
    }

    @Test
    void shouldStillReportHealthWhenTheLinksCannotBeDescribed() {
        described = () -> {
            throw new BrokerException(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "no response");
        };

        assertThat(health().getNoticesList())
                .extracting(ClusterProblem::getReason)
                .contains("MIRROR_STATUS_INCOMPLETE");
    }

    @Test
    void shouldFindNoProblemInAnOperatorsPauseOrInTheOldCheckpointThatItCauses() {
        link.setPauseReason("OPERATOR").setCheckpointAgeMs(2 * FIVE_MINUTES);
        prices.setPauseReason("OPERATOR");

        MirrorDescription assessed = LinkHealth.assess(link.build());

        assertThat(assessed.getProblemsList()).isEmpty();
        assertThat(assessed.getNoticesList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("MIRROR_PAUSED", "MIRROR_PAUSED");
    }

    @Test
    void shouldNameOnlyTheFirstOfManyPausedTopics() {
        IntStream.range(0, 100).forEach(i -> following("t" + i).setPauseReason("DIVERGED"));

        assertThat(LinkHealth.assess(link.build()).getProblemsList())
                .hasSize(6)
                .last()
                .extracting(ClusterProblem::getMessage)
                .isEqualTo("link old has also paused topics t5, t6, t7, t8, t9 and 90 more");
    }

    @Test
    void shouldExplainOnlyTheMirrorPartitionThatIsAskedFor() {
        setMode("orders", TopicMode.mirror("old", TopicMode.NO_ID, 1));
        setMode("prices", TopicMode.mirror("old", TopicMode.NO_ID, 1));
        orders.addPartitionsBuilder()
                .setEndOffset(7)
                .setSourceEndOffset(9)
                .setBlocker("it has no leader on the source");
        orders.addPartitionsBuilder().setPartition(1).setBlocker("another cause");
        prices.setPauseReason("DIVERGED");

        ExplainResponse waiting =
                why(ExplainRequest.newBuilder().setTopic("orders").setPartition(0));

        assertThat(waiting.getProblemsList()).isEmpty();
        assertThat(waiting.getNoticesList())
                .extracting(ClusterProblem::getMessage)
                .containsExactly(
                        "topic orders is a mirror of link old, so it refuses producers; partition 0 ends at offset 7 here, and at 9 on the source",
                        "orders:0 is not being copied: it has no leader on the source");
        assertThat(why(ExplainRequest.newBuilder().setTopic("prices")).getProblemsList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("MIRROR_PAUSED");
    }

    @Test
    void shouldExplainADemotedTopicAndAddNothingToAWritableOne() {
        setMode("orders", TopicMode.readOnly(1));

        assertThat(why(ExplainRequest.newBuilder().setTopic("orders")).getNoticesList())
                .extracting(ClusterProblem::getReason)
                .containsExactly("TOPIC_READ_ONLY");
        assertThat(why(ExplainRequest.newBuilder().setTopic("plain")).getNoticesList())
                .isEmpty();
    }

    private MirrorTopicDescription.Builder following(String name) {
        return link.addTopicsBuilder().setName(name).setState(MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING);
    }

    private void setMode(String topic, TopicMode mode) {
        node.image.plus(new MetadataRecord.TopicModeRecord(
                node.image.get().topic(topic).orElseThrow().id(), mode));
    }

    private DescribeClusterResponse health() {
        return node.broker
                .diagnostics()
                .describeCluster(Caller.cluster(), DescribeClusterRequest.getDefaultInstance())
                .join();
    }

    private ExplainResponse why(ExplainRequest.Builder request) {
        return node.broker
                .diagnostics()
                .explain(Caller.cluster(), request.build())
                .join();
    }
}
