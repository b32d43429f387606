// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_TOPIC_DELETION_DISABLED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.MetadataRecord.RemoteStoreRecord;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListPartitionCapsRequest;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.PartitionCap;
import io.varve.proto.v1.RemovePartitionCapRequest;
import io.varve.proto.v1.SetPartitionCapRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Partition caps, deletion protection and the enabling of tiering, through the real metadata machine. */
class TopicGuardsTest {
    private static final Caller ADMIN = Caller.cluster();

    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1), true, 1);

    private final TopicAdmin topics = node.broker.admin().topics();
    private final PartitionCapAdmin caps = node.broker.admin().security().partitionCaps();

    @Test
    void shouldCountTheEarlierTopicsOfARequestTowardsTheCapEvenIfItOnlyValidates() {
        create(false, topic("a.old", 2), topic("a", 9), topic("b.old", 9));
        cap("a.", 6);

        for (boolean validateOnly : List.of(true, false)) {
            List<CreateTopicResult> results =
                    create(validateOnly, topic("a.x", 3), topic("a.y", 2), topic("ab", 7), topic("a.z", 1));

            assertThat(results)
                    .filteredOn(CreateTopicResult::hasError)
                    .singleElement()
                    .satisfies(refused -> {
                        assertThat(refused.getError().getReason()).isEqualTo(ERROR_REASON_POLICY_VIOLATION);
                        assertThat(refused.getError().getMessage()).contains("a.y", "would be 7", "cap is 6");
                    });
        }
        assertThat(list())
                .extracting(PartitionCap::getTopics, PartitionCap::getPartitions)
                .containsExactly(tuple(3, 6));
    }

    @Test
    void shouldApplyEveryCapThatCoversATopicToAddedPartitions() {
        create(false, topic("a.b.x", 1), topic("a.y", 2));
        cap("a.", 5);
        cap("a.b.", 100);

        assertThat(extend("a.b.x", 4, true).getMessage()).contains("prefix a. would be 6");
        assertThat(extend("a.b.x", 4, false).getReason()).isEqualTo(ERROR_REASON_POLICY_VIOLATION);
        cap("a.b.", 2);
        assertThat(extend("a.b.x", 3, false).getMessage()).contains("prefix a.b. would be 3");
        assertThat(extend("a.b.x", 2, false)).isEqualTo(Error.getDefaultInstance());
    }

    @Test
    void shouldRefuseAutoCreationWithAFinalErrorUntilThereIsRoom() {
        node.topics("a.old");
        assertThat(cap("a.", 1).getPartitions()).isEqualTo(1);
        AutoTopicCreator creator = node.broker.admin().autoCreator();

        assertThat(creator.createMissing(ADMIN, List.of("a.new")).get("a.new"))
                .isCompletedWithValue(ERROR_REASON_POLICY_VIOLATION);
        delete("a.old");
        creator.createMissing(ADMIN, List.of("a.new"));

        assertThat(node.image.get().topic("a.new")).isPresent();
    }

    @Test
    void shouldNeitherCountNorRefuseInternalTopics() {
        cap("_", 0);

        node.withGroups();

        assertThat(list()).extracting(PartitionCap::getPartitions).containsExactly(0);
        assertThat(create(false, topic("_schemas", 1))).allMatch(CreateTopicResult::hasError);
    }

    @Test
    void shouldLiftAndAuditARemovedCap() {
        cap("a.", 0);
        var removal = RemovePartitionCapRequest.newBuilder().setPrefix("a.").build();

        caps.removePartitionCap(ADMIN, removal).join();

        node.topics("a.x");
        assertThat(node.security.audit).anyMatch(line -> line.contains("partition cap of the prefix a.: removed"));
        assertThatThrownBy(() -> caps.removePartitionCap(ADMIN, removal)).hasMessageContaining("has no partition cap");
    }

    @Test
    void shouldRefuseACapThatMeansNothing() {
        assertThatThrownBy(() -> cap("a*", 1)).hasMessageContaining("no topic name begins with");
        assertThatThrownBy(() -> cap("", 1)).hasMessageContaining("no topic name begins with");
        assertThatThrownBy(() -> cap("a", -1)).hasMessageContaining("but is -1");
        assertThatThrownBy(() -> caps.setPartitionCap(
                        ADMIN,
                        SetPartitionCapRequest.newBuilder().setPrefix("a").build()))
                .hasMessageContaining("but is missing");
    }

    @Test
    void shouldDeleteAProtectedTopicOnlyAfterItsProtectionIsRemoved() {
        create(false, protectedTopic("ledger"), topic("scratch", 1));

        List<DeleteTopicResult> results = delete("ledger", "scratch");
        assertThat(results.get(0).getError().getReason()).isEqualTo(ERROR_REASON_POLICY_VIOLATION);
        assertThat(results.get(1).hasError()).isFalse();

        node.image.apply(MetadataCommand.unfenced(new AlterConfigs(
                node.image.get().topic("ledger").orElseThrow().id(),
                new TreeMap<>(Map.of(TopicConfigCatalog.DELETION_PROTECTION, Optional.of("false"))))));
        assertThat(delete("ledger")).noneMatch(DeleteTopicResult::hasError);
        assertThat(node.image.get().topics().all()).isEmpty();
    }

    @Test
    void shouldDeleteNoTopicWhileTheClusterDisablesIt() {
        create(false, topic("ledger", 1));
        alterCluster(AlterClusterConfigsRequest.newBuilder().putSet("delete.topic.enable", "FALSE"));

        assertThat(delete("ledger").get(0).getError().getReason()).isEqualTo(ERROR_REASON_TOPIC_DELETION_DISABLED);

        alterCluster(AlterClusterConfigsRequest.newBuilder().addUnset("delete.topic.enable"));
        assertThat(delete("ledger")).noneMatch(DeleteTopicResult::hasError);
    }

    @Test
    void shouldAuditTheOldAndTheNewValueOfATopicConfigButNoDryRun() {
        create(false, topic("a", 1).putConfigs("retention.ms", "30d"));
        var request = AlterTopicConfigsRequest.newBuilder();
        request.addChangesBuilder().setTopic("a").putSet("retention.ms", "30");

        for (boolean validateOnly : List.of(true, false)) {
            node.broker
                    .admin()
                    .configs()
                    .alterTopicConfigs(
                            ADMIN, request.setValidateOnly(validateOnly).build())
                    .join();
        }

        assertThat(node.security.audit)
                .filteredOn(line -> line.contains("configs of topic a"))
                .singleElement()
                .asString()
                .contains("retention.ms=30 (was 2592000000)");
    }

    @Test
    void shouldNameBothFeatureLevelsAndTheUpgradeWhenAConfigIsTooNew() {
        node.image.plus(new FeatureRecord(FeatureRange.BASELINE));
        create(false, topic("a", 1));
        var request = AlterTopicConfigsRequest.newBuilder();
        request.addChangesBuilder().setTopic("a").putSet("force.partition.increase", "TRUE");

        Error altered = node.broker
                .admin()
                .configs()
                .alterTopicConfigs(ADMIN, request.build())
                .join()
                .getResults(0)
                .getError();
        Error created = create(false, topic("b", 1).putConfigs("force.partition.increase", "true"))
                .get(0)
                .getError();

        assertThat(List.of(altered, created)).allSatisfy(error -> {
            assertThat(error.getMessage()).endsWith("needs feature level 15, and the cluster is at level 14");
            assertThat(error.getHint()).contains("varve cluster upgrade");
        });
    }

    @Test
    void shouldNameTheStoredConfigsThatBeginToApplyWhenTieringIsEnabled() {
        create(false, topic("a", 1).putConfigs("local.retention.ms", "1h").putConfigs("local.retention.bytes", "-2"));
        node.image.plus(new RemoteStoreRecord(Optional.of(new UUID(1, 1))));
        var request = AlterTopicConfigsRequest.newBuilder();
        request.addChangesBuilder().setTopic("a").putSet("remote.storage.enable", "TRUE");

        var result = node.broker
                .admin()
                .configs()
                .alterTopicConfigs(ADMIN, request.build())
                .join()
                .getResults(0);

        assertThat(result.getConfigsList())
                .extracting(ChangedConfig::getName, ChangedConfig::getAfter)
                .containsExactly(tuple("remote.storage.enable", "true"), tuple("local.retention.ms", "3600000"));
    }

    private void alterCluster(AlterClusterConfigsRequest.Builder request) {
        node.broker
                .admin()
                .configs()
                .clusterConfigChanges(ADMIN)
                .submit(request.build())
                .join();
    }

    private static NewTopic.Builder topic(String name, int partitions) {
        return NewTopic.newBuilder().setName(name).setPartitions(partitions);
    }

    private static NewTopic.Builder protectedTopic(String name) {
        return topic(name, 1).putConfigs(TopicConfigCatalog.DELETION_PROTECTION, "true");
    }

    private List<CreateTopicResult> create(boolean validateOnly, NewTopic.Builder... wanted) {
        var request = CreateTopicsRequest.newBuilder().setValidateOnly(validateOnly);
        List.of(wanted).forEach(request::addTopics);
        return topics.createTopics(ADMIN, request.build()).join().getResultsList();
    }

    private Error extend(String name, int partitions, boolean validateOnly) {
        var request = CreatePartitionsRequest.newBuilder().setValidateOnly(validateOnly);
        request.addTopicsBuilder().setName(name).setPartitions(partitions);
        return topics.createPartitions(ADMIN, request.build())
                .join()
                .getResults(0)
                .getError();
    }

    private List<DeleteTopicResult> delete(String... names) {
        return topics.deleteTopics(
                        ADMIN,
                        DeleteTopicsRequest.newBuilder()
                                .addAllNames(List.of(names))
                                .build())
                .join()
                .getResultsList();
    }

    private PartitionCap cap(String prefix, int partitions) {
        return caps.setPartitionCap(
                        ADMIN,
                        SetPartitionCapRequest.newBuilder()
                                .setPrefix(prefix)
                                .setMaxPartitions(partitions)
                                .build())
                .join()
                .getCap();
    }

    private List<PartitionCap> list() {
        return caps.listPartitionCaps(ADMIN, ListPartitionCapsRequest.getDefaultInstance())
                .getCapsList();
    }
}
