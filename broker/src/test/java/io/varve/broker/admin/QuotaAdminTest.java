// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DeleteUserRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListQuotasRequest;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.Quota;
import io.varve.proto.v1.SetQuotaRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class QuotaAdminTest {

    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1), true, 1);

    private final AdminOperations admin = node.broker.admin();
    private final Caller ann = node.security.user("ann");

    private static Quota.Builder ofAnn() {
        return Quota.newBuilder().setPrincipal("User:ann");
    }

    private void set(Quota.Builder quota) {
        admin.security()
                .setQuota(
                        Caller.cluster(),
                        SetQuotaRequest.newBuilder().setQuota(quota).build())
                .join();
    }

    private List<Quota> list() {
        var request = ListQuotasRequest.newBuilder();
        return admin.security().listQuotas(Caller.cluster(), request.build()).getQuotasList();
    }

    private ErrorReason extend(int partitions, boolean validateOnly) {
        var request = CreatePartitionsRequest.newBuilder()
                .setValidateOnly(validateOnly)
                .addTopics(MorePartitions.newBuilder().setName("orders").setPartitions(partitions));
        return admin.topics()
                .createPartitions(ann, request.build())
                .join()
                .getResults(0)
                .getError()
                .getReason();
    }

    @Test
    void shouldRefuseAQuotaWithoutAnEntityOrWithAnImpossibleValue() {
        assertThatThrownBy(() -> set(Quota.newBuilder().setRequestPercentage(5)))
                .hasMessageContaining("cannot belong");
        assertThatThrownBy(() -> set(ofAnn().setRequestPercentage(Double.NaN))).hasMessageContaining("not a valid");
        assertThatThrownBy(() -> set(ofAnn().setConsumeBytesPerSecond(-1))).hasMessageContaining("not a valid");
    }

    @Test
    void shouldListClientIdsOnlyOnRequestAndRemoveAllQuotasOfADeletedUser() {
        set(ofAnn().setProduceBytesPerSecond(100).setRequestPercentage(5));
        set(ofAnn().setClientId("app").setConsumeBytesPerSecond(100));
        set(Quota.newBuilder().setClientId("app").setConsumeBytesPerSecond(100));

        assertThat(list()).hasSize(3);
        admin.security()
                .deleteUser(
                        Caller.cluster(),
                        DeleteUserRequest.newBuilder().setName("ann").build())
                .join();
        assertThat(list()).map(Quota::getPrincipal).containsExactly("");
    }

    @Test
    void shouldChargeTheDefaultNumberOfPartitionsBeforeItAdmitsTheNextTopic() {
        node.image.plus(new EntityConfigRecord(EntityType.CLUSTER, "", new TreeMap<>(Map.of("num.partitions", "20"))));
        set(ofAnn().setControllerMutationRate(1));
        var request = CreateTopicsRequest.newBuilder();
        for (String name : List.of("a", "b")) {
            request.addTopics(
                    NewTopic.newBuilder().setName(name).setPartitions(1).setPreferClusterPartitions(true));
        }

        assertThat(admin.topics().createTopics(ann, request.build()).join().getResultsList())
                .map(result -> result.getError().getReason())
                .containsExactly(ErrorReason.ERROR_REASON_UNSPECIFIED, ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
    }

    @Test
    void shouldChargeAddedPartitionsButNotADryRunAndThenRefuseEveryMutation() {
        node.topics("orders");
        set(ofAnn().setControllerMutationRate(0.001));

        assertThat(extend(3, true)).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
        assertThat(extend(3, false)).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
        assertThat(extend(4, false)).isEqualTo(ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
        var deletion = DeleteTopicsRequest.newBuilder().addNames("orders").build();
        assertThat(admin.topics()
                        .deleteTopics(ann, deletion)
                        .join()
                        .getResults(0)
                        .getError()
                        .getReason())
                .isEqualTo(ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
    }

    @Test
    void shouldAutoCreateNoTopicWhileTheClientIsInDebt() {
        set(ofAnn().setControllerMutationRate(0.001));

        var outcomes = admin.autoCreator().createMissing(ann, List.of("first", "second"));

        assertThat(outcomes.get("second")).isCompletedWithValue(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE);
        assertThat(node.image.get().topic("first")).isPresent();
        assertThat(node.image.get().topic("second")).isEmpty();
    }
}
