// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.proto.v1.Operation.OPERATION_DESCRIBE;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Resource.RESOURCE_CLUSTER;
import static io.varve.proto.v1.Resource.RESOURCE_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.group.OffsetRisk;
import io.varve.broker.group.OffsetRisk.Finding;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.GroupOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class CallerNoticesTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);

    private static final TopicPurpose OFFSETS =
            new TopicPurpose(GroupCoordinator.TOPIC, HealthReason.OFFSETS_TOPIC_FEW_REPLICAS, "groups", "offsets");

    private final TestImage image = new TestImage().nodes(1, 2, 3);

    @AutoClose
    private final TestSecurity security = new TestSecurity(image);

    private final List<Finding> beyondEnd = new ArrayList<>();
    private final CallerNotices notices =
            new CallerNotices(image, List.of(OFFSETS), caller -> CompletableFuture.completedFuture(beyondEnd));

    @Test
    void shouldNameAnAclThatCannotMatchWithTheCommandThatRemovesIt() {
        security.allow("CN=billing", OPERATION_READ, RESOURCE_TOPIC, "orders");
        assertThat(all()).isEmpty();

        security.allow("CN = billing", OPERATION_READ, RESOURCE_TOPIC, "orders")
                .deny("billing", OPERATION_READ, RESOURCE_TOPIC, "orders*");

        assertThat(all())
                .extracting(ClusterProblem::getNextStep)
                .satisfiesExactly(
                        step -> assertThat(step)
                                .contains("varve acl remove deny billing read 'topic:orders*' --literal"),
                        step -> assertThat(step).contains("varve acl remove allow 'CN = billing' read topic:orders"));
    }

    @Test
    void shouldSummarizeManyAcls() {
        IntStream.range(0, 100).forEach(i -> security.deny("a", OPERATION_READ, RESOURCE_TOPIC, "co.*." + i));

        assertThat(all())
                .hasSize(6)
                .last()
                .extracting(ClusterProblem::getMessage)
                .asString()
                .startsWith("100 ACLs");
    }

    @Test
    void shouldShowEachCallerOnlyWhatItMayDescribe() {
        image.topic("secret").partition("secret", 1, List.of(1), List.of(1));
        Caller monitor = security.user("monitor");
        security.enforce()
                .allow("monitor", OPERATION_DESCRIBE, RESOURCE_CLUSTER, AccessControl.CLUSTER)
                .deny("a", OPERATION_READ, RESOURCE_TOPIC, "co.*.dev")
                .quota("/CN=a", 1, 1);

        assertThat(all())
                .extracting(ClusterProblem::getReason)
                .containsExactly("ACL_NEVER_MATCHES", "QUOTA_NEVER_MATCHES", "REPLICAS_BELOW_MIN_ISR");
        assertThat(notices.of(monitor).join())
                .extracting(ClusterProblem::getReason)
                .containsExactly("ACL_NEVER_MATCHES");
        assertThat(notices.of(security.user("stranger")).join()).isEmpty();
    }

    @Test
    void shouldReportAnOffsetsTopicThatCouldHaveMoreReplicasUntilItGrows() {
        String name = GroupCoordinator.TOPIC;
        image.topic(name).moving(name, 1, List.of(1), ALL, List.of(1));
        assertThat(all()).isEmpty();

        image.partition(name, 1, List.of(1, 2), List.of(1, 2));

        assertThat(all())
                .extracting(ClusterProblem::getReason, ClusterProblem::getNextStep)
                .containsExactly(tuple(
                        "OFFSETS_TOPIC_FEW_REPLICAS",
                        "`varve reassign apply --topic __consumer_offsets --replicas 3`"));
    }

    @Test
    void shouldReportAReassignmentBelowMinIsrWhileItRunsAndAfterwards() {
        image.topic("moving").moving("moving", 1, List.of(1, 2), List.of(3), List.of(1, 2));
        image.topic("settled").partition("settled", 1, List.of(1), List.of(1)).partition("settled", 1, ALL, ALL);

        assertThat(all())
                .extracting(ClusterProblem::getNextStep)
                .satisfiesExactly(
                        step -> assertThat(step).contains("varve reassign cancel moving:0"),
                        step -> assertThat(step).contains("varve reassign apply --topic settled --replicas 3"));
    }

    @Test
    void shouldNameAnOffsetBeyondTheEndWithTheCommandThatResetsIt() {
        var offset = GroupOffset.newBuilder()
                .setTopic("orders")
                .setPartition(2)
                .setCommitted(1710)
                .setEndOffset(40);
        beyondEnd.add(new Finding(OffsetRisk.OFFSET_BEYOND_END, "my group", offset.build(), 1));

        assertThat(all()).singleElement().satisfies(notice -> {
            assertThat(notice.getMessage()).contains("1710", "orders:2", "ends at 40");
            assertThat(notice.getNextStep())
                    .contains("varve group reset-offsets 'my group' -t orders:2 --to 40 --execute");
        });
    }

    @Test
    void shouldReportARemovedNodeThatHasRejoined() {
        BrokerImage node = image.get().broker(3).orElseThrow();
        var rejoined =
                new BrokerImage.Liveness(false, false, 0, false, BrokerImage.Duty.ALL, true, false, Optional.empty());
        image.plus(new BrokerRecord(new BrokerImage(
                3, node.epoch(), node.identity(), node.endpoints(), "", node.features(), rejoined, List.of())));

        assertThat(PendingChangeNotices.of(image.get(), 0))
                .singleElement()
                .extracting(ClusterProblem::getReason)
                .isEqualTo("BROKER_REJOINED");
    }

    private List<ClusterProblem> all() {
        return notices.of(Caller.cluster()).join();
    }
}
