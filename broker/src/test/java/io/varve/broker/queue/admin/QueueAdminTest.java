// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static io.varve.broker.queue.admin.AdminFixture.QUEUE;
import static io.varve.broker.queue.admin.AdminFixture.TOPIC;
import static io.varve.broker.queue.admin.AdminFixture.acknowledge;
import static io.varve.broker.queue.admin.AdminFixture.creation;
import static io.varve.broker.queue.admin.AdminFixture.refusal;
import static io.varve.broker.queue.admin.AdminFixture.root;
import static io.varve.broker.queue.admin.AdminFixture.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdministerQueueLeaderResponse;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ConfigEntry;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.CreateQueueResponse;
import io.varve.proto.v1.DeleteQueueResult;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueueListing;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.ResetQueueRequest;
import io.varve.proto.v1.ResetQueueResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore;
import io.varve.queue.state.QueueStates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueueAdminTest {
    @AutoClose
    private AdminFixture fixture;

    private QueueAdmin admin;

    @BeforeEach
    void start(@TempDir Path directory) {
        fixture = new AdminFixture(directory);
        admin = fixture.admin;
        fixture.node.fill(0, 10, 8);
    }

    // ---- create and alter

    @Test
    void shouldCreateNothingUntilTheStateTopicAcceptsTheLargestWrite() {
        limitStateBatches("65536");

        assertThat(List.of(admin.createQueue(root(), creation().build()), admin.prepareNative(root(), QUEUE)))
                .allSatisfy(call -> assertThat(refusal(call).getMessage())
                        .endsWith("max.message.bytes of topic __queue_state is 64 KiB"));
        assertThat(fixture.node.image.get().hasGroupConfig(QUEUE)).isFalse();

        limitStateBatches("524288");
        assertThat(admin.createQueue(root(), creation().build()).join().getDeadLetterTopicCreated())
                .isTrue();
    }

    private void limitStateBatches(String bytes) {
        var change = TopicConfigChange.newBuilder()
                .setTopic(QueueStates.TOPIC.name())
                .putSet("max.message.bytes", bytes);
        var request = AlterTopicConfigsRequest.newBuilder().addChanges(change).build();
        assertThat(fixture.cluster
                        .broker
                        .admin()
                        .configs()
                        .alterTopicConfigs(root(), request)
                        .join()
                        .getResults(0)
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    @Test
    void shouldCreateAQueueWithTheNativeDefaultsAndADeadLetterTopicOnce() {
        CreateQueueRequest request = creation().putConfigs("queue.order", "key").build();

        CreateQueueResponse created = admin.createQueue(root(), request).join();

        assertThat(created.getDeadLetterTopicCreated()).isTrue();
        assertThat(image().topic("dlq.mailers").orElseThrow().acceptsDeadLetters())
                .isTrue();
        assertThat(image().groupConfig(QUEUE))
                .extracting(GroupConfig::isOrdered, GroupConfig::startsAtEarliest, GroupConfig::deliveryLimit)
                .containsExactly(true, true, 5);
        assertThat(admin.listQueues(root(), ListQueuesRequest.getDefaultInstance())
                        .join()
                        .getQueuesList())
                .extracting(QueueListing::getQueue, QueueListing::getTopicsList, QueueListing::getDeadLetterTopic)
                .containsExactly(tuple(QUEUE, List.of(TOPIC), "dlq.mailers"));
        assertThat(refusal(admin.createQueue(root(), request)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE);
    }

    @Test
    void shouldFixTheStartOffsetWhenTheQueueIsCreated() {
        admin.createQueue(
                        root(),
                        creation()
                                .putConfigs("share.auto.offset.reset", "LATEST")
                                .putConfigs("queue.backoff.ms", "2s")
                                .build())
                .join();
        fixture.node.fill(0, 2, 8);

        assertThat(take(fixture.worker(), 2)).containsExactly(10L, 11L);
    }

    @Test
    void shouldFinishACreationThatFailedAfterItsConfigsWereStored() {
        fixture.node.missingLookups.set(Integer.MAX_VALUE);
        Caller hurried = root().during("", "", Duration.ofSeconds(1));
        assertThat(refusal(admin.createQueue(hurried, creation().build())).getRetriable())
                .isTrue();
        assertThat(image().hasGroupConfig(QUEUE)).isTrue();
        fixture.node.missingLookups.set(0);

        admin.createQueue(root(), creation().build()).join();

        assertThat(fixture.first().getEndOffset()).isZero();
    }

    @Test
    void shouldLeaveNothingBehindWhenACreationIsRefused() {
        commitAsConsumerGroup("readers");

        assertThat(Stream.of(
                                creation().putConfigs("queue.order", "random"),
                                creation().addTopics("missing"),
                                creation().addTopics(QueueStates.TOPIC.name()),
                                creation().setQueue(""),
                                creation().setQueue("readers"))
                        .map(request -> refusal(admin.createQueue(root(), request.build()))
                                .getReason()))
                .containsExactly(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG,
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                        ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                        ErrorReason.ERROR_REASON_INCONSISTENT_GROUP_PROTOCOL);
        assertThat(image().groupConfigs()).isEmpty();
        assertThat(image().topics().all()).noneMatch(TopicImage::acceptsDeadLetters);
    }

    @Test
    void shouldAlterOnlyAQueueThatExists() {
        AlterQueueRequest request = AlterQueueRequest.newBuilder()
                .setQueue(QUEUE)
                .putSet("queue.max.pending", "5000")
                .addUnset("queue.backoff.ms")
                .build();
        assertThat(refusal(admin.alterQueue(root(), request)).getMessage()).isEqualTo("there is no queue mailers");
        fixture.create();

        assertThat(admin.alterQueue(root(), request).join().getConfigsList())
                .extracting(ConfigEntry::getName, ConfigEntry::getValue, ConfigEntry::getIsDefault)
                .contains(tuple("queue.max.pending", "5000", false), tuple("queue.backoff.ms", "1000", true));
    }

    @Test
    void shouldStoreTheNativeDefaultsUnlessKafkasClientsHaveUsedTheQueue() {
        commitAsConsumerGroup("readers");
        var shareGroup = new AlterShareGroupOffsetsRequestData().setGroupId("from-kafka");
        shareGroup
                .topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(TOPIC)
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition())));
        fixture.cluster
                .broker
                .groups()
                .forSubscriber(root(), "from-kafka", List.of())
                .write("from-kafka", shard -> shard.shares().prepareReset(shareGroup))
                .join();
        admin.resetOrCreateQueue(root(), resetTo(3).setQueue("from-kafka").build())
                .join();
        fixture.node.security.allow("worker", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, QUEUE);
        Caller worker = fixture.node.security.enforce().user("worker");

        admin.prepareNative(worker, QUEUE).join();
        admin.prepareNative(root(), "from-kafka").join();

        assertThat(image().groupConfigs()).isEqualTo(Map.of(QUEUE, GroupConfig.NATIVE_DEFAULTS));
        assertThat(admin.prepareNative(worker, QUEUE)).isCompleted();
        assertThat(refusal(admin.prepareNative(root(), "readers")).getMessage()).contains("consumer group");
        assertThat(refusal(admin.prepareNative(worker, "other")).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED);
    }

    // ---- describe

    @Test
    void shouldDescribeAnOpenPartitionFromItsCoreAndAnotherFromItsStoredState() {
        fixture.node.fill(1, 4, 8);
        fixture.create();
        QueueSession worker = fixture.worker();
        take(worker, 5);
        acknowledge(worker, 0, 1, Ack.Action.ACCEPT);
        acknowledge(worker, 4, 4, Ack.Action.ACCEPT);

        List<QueuePartitionDescription> partitions =
                fixture.describe(root(), QUEUE).getPartitionsList();

        assertThat(partitions)
                .extracting(
                        QueuePartitionDescription::getOpen,
                        QueuePartitionDescription::getWorkers,
                        QueuePartitionDescription::getFirstUnfinishedOffset,
                        QueuePartitionDescription::getLag,
                        one -> one.getRecords().getAcquired())
                .containsExactly(tuple(true, 1, 2L, 7L, 2L), tuple(false, 0, 0L, 4L, 0L));
        assertThat(partitions.get(0).getOldestLocks(0).getFirstOffset()).isEqualTo(2);
        assertThat(partitions).allMatch(one -> one.getOldestAgeMs() > 0 && one.getLeader() == 1);
    }

    @Test
    void shouldNotCountDeletedRecordsAsLag() {
        fixture.create();
        fixture.trim(6);

        assertThat(fixture.first().getLag()).isEqualTo(4);
    }

    @Test
    void shouldReportAnUnreachableLeaderForItsPartitionsOnly() {
        fixture.create();
        fixture.node.leader(1, 2);
        fixture.node.isLeaderReachable = false;

        assertThat(fixture.describe(root(), QUEUE).getPartitionsList())
                .extracting(QueuePartitionDescription::hasError, QueuePartitionDescription::getLag)
                .containsExactly(tuple(false, 10L), tuple(true, -1L));
        assertThat(delete().getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(image().hasGroupConfig(QUEUE)).isTrue();
    }

    @Test
    void shouldNotWaitForAFrozenLeaderOnceItIsReplaced() {
        fixture.create();
        fixture.node.leader(1, 2);
        fixture.node.peers.isFrozen = true;
        var replaced = fixture.node.peers.frozenCall.thenRun(() -> fixture.node.leader(1, 1));
        var unused = replaced.thenRun(fixture.node.router::imageChanged);

        assertThat(delete().getError().getMessage()).contains("node 2 was replaced");
    }

    @Test
    void shouldTakeFromAnotherLeaderOnlyThePartitionsThatItLeads() {
        fixture.create();
        fixture.node.leader(1, 2);
        var answer = AdministerQueueLeaderResponse.newBuilder();
        for (int partition = 0; partition < TestDataPlane.PARTITIONS; partition++) {
            answer.addPartitionsBuilder()
                    .setTopicId(Uuids.toBytes(TestDataPlane.TOPIC))
                    .setPartition(partition)
                    .setWorkers(3);
        }
        fixture.cluster.peers.script(2, request -> answer.build());

        assertThat(fixture.describe(root(), QUEUE).getPartitionsList())
                .extracting(QueuePartitionDescription::getWorkers)
                .containsExactly(0, 3);
    }

    @Test
    void shouldShowOnlyWhatTheCallerMayDescribe() {
        admin.createQueue(root(), creation().build()).join();
        admin.prepareNative(root(), "hidden").join();
        fixture.node.security.allow("ann", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, QUEUE);
        Caller ann = fixture.node.security.enforce().user("ann");

        assertThat(admin.listQueues(ann, ListQueuesRequest.getDefaultInstance())
                        .join()
                        .getQueuesList())
                .containsExactly(QueueListing.newBuilder().setQueue(QUEUE).build());
        assertThat(fixture.describe(ann, QUEUE))
                .isEqualTo(QueueDescription.newBuilder()
                        .setQueue(QUEUE)
                        .setCoordinator(1)
                        .build());
    }

    @Test
    void shouldRequireReadOnTheTopicsThatACallChanges() {
        fixture.create();
        fixture.node.security.allow("ann", Operation.OPERATION_ALL, Resource.RESOURCE_GROUP, QUEUE);
        Caller ann = fixture.node.security.enforce().user("ann");
        var delete = DeleteQueuesRequest.newBuilder().addQueues(QUEUE).addTopics(TOPIC);

        assertThat(List.<CompletableFuture<?>>of(
                        admin.createQueue(ann, creation().build()),
                        admin.resetQueue(ann, resetTo(1).build()),
                        admin.deleteQueues(ann, delete.build())))
                .extracting(call -> refusal(call).getReason())
                .containsOnly(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
    }

    // ---- reset and delete

    @Test
    void shouldResetOnlyWithoutWorkersAndThenDeliverFinishedRecordsAgain() {
        fixture.create();
        QueueSession worker = fixture.worker();
        take(worker, 6);
        acknowledge(worker, 0, 5, Ack.Action.ACCEPT);
        var back = ResetQueueRequest.newBuilder()
                .setQueue(QUEUE)
                .addResets(OffsetReset.newBuilder().setTopic(TOPIC).setShift(-2));

        ResetQueueResponse preview =
                admin.resetQueue(root(), back.setDryRun(true).build()).join();
        assertThat(preview.getWorkers()).isEqualTo(1);
        assertThat(preview.getResultsList())
                .extracting(OffsetResetResult::getOldOffset, OffsetResetResult::getNewOffset)
                .containsExactly(tuple(6L, 4L), tuple(0L, 0L));
        assertThat(refusal(admin.resetQueue(root(), back.setDryRun(false).build()))
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_NON_EMPTY_GROUP);

        worker.close(QueueCore.Departure.RETURNED);
        admin.resetQueue(root(), back.build()).join();

        assertThat(take(fixture.worker(), 3)).containsExactly(4L, 5L, 6L);
    }

    @Test
    void shouldRefuseAResetOfAnUnknownQueueOrOfOnePartitionTwice() {
        assertThat(refusal(admin.resetQueue(root(), resetTo(1).build())).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND);
        fixture.create();
        var twice =
                resetTo(1).addResets(OffsetReset.newBuilder().setTopic(TOPIC).setEnd(true));

        assertThat(refusal(admin.resetQueue(root(), twice.build())).getMessage())
                .contains("orders:0 more than once");
    }

    @Test
    void shouldDeleteOnlyWithoutWorkersAndForgetWhatWasDone() {
        fixture.create();
        QueueSession worker = fixture.worker();
        take(worker, 3);
        acknowledge(worker, 0, 2, Ack.Action.ACCEPT);
        assertThat(delete().getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_NON_EMPTY_GROUP);
        worker.close(QueueCore.Departure.RETURNED);

        assertThat(delete().hasError()).isFalse();

        assertThat(image().groupConfigs()).isEmpty();
        assertThat(delete().getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND);
        fixture.create();
        assertThat(take(fixture.worker(), 1)).containsExactly(0L);
    }

    @Test
    void shouldGiveTheNativeDefaultsToStateThatAWorkerCreatedJustAfterADeletion() {
        fixture.create();
        assertThat(delete().hasError()).isFalse();
        fixture.worker();
        await().until(() -> !fixture.describe(root(), QUEUE).hasError());

        admin.prepareNative(root(), QUEUE).join();

        assertThat(image().groupConfig(QUEUE)).isEqualTo(GroupConfig.NATIVE_DEFAULTS);
    }

    @Test
    void shouldDeleteAQueueButNotTheConsumerGroupThatGotItsNameAtTheSameMoment() {
        commitAsConsumerGroup(QUEUE);
        fixture.node.image.plus(new MetadataRecord.GroupConfigRecord(QUEUE, GroupConfig.NATIVE_DEFAULTS));
        admin.resetQueue(root(), resetTo(3).build()).join();
        commitAsConsumerGroup(QUEUE);

        assertThat(delete().hasError()).isFalse();

        assertThat(image().groupConfigs()).isEmpty();
        assertThat(delete().getError().getMessage()).isEqualTo("mailers is a consumer group, not a queue");
    }

    @Test
    void shouldKeepTheConfigsWhenOnlyATopicIsDeleted() {
        fixture.create();

        assertThat(delete(TOPIC).hasError()).isFalse();

        QueueDescription left = fixture.describe(root(), QUEUE);
        assertThat(left.getPartitionsList()).isEmpty();
        assertThat(left.getConfigsList()).isNotEmpty();
    }

    // ---- why

    @Test
    void shouldExplainAQueueUnderTheNameOfAGroup() {
        fixture.create();
        admin.resetOrCreateQueue(root(), resetTo(3).setQueue("from-kafka").build())
                .join();

        assertThat(explain(QUEUE).join().getProblemsList())
                .extracting(ClusterProblem::getMessage)
                .anyMatch(message ->
                        message.startsWith("queue mailers has no workers, and 10 records wait; the oldest is "));
        assertThat(explain("from-kafka").join().getSummary()).contains("queue from-kafka", "lag of 7");
        assertThat(refusal(explain("nobody")).getReason()).isEqualTo(ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND);
    }

    private CompletableFuture<ExplainResponse> explain(String name) {
        return fixture.cluster
                .broker
                .diagnostics()
                .explain(root(), ExplainRequest.newBuilder().setGroup(name).build());
    }

    private MetadataImage image() {
        return fixture.node.image.get();
    }

    private static ResetQueueRequest.Builder resetTo(long offset) {
        return ResetQueueRequest.newBuilder()
                .setQueue(QUEUE)
                .addResets(
                        OffsetReset.newBuilder().setTopic(TOPIC).setPartition(0).setOffset(offset));
    }

    private DeleteQueueResult delete(String... topics) {
        var request = DeleteQueuesRequest.newBuilder().addQueues(QUEUE).addAllTopics(List.of(topics));
        return admin.deleteQueues(root(), request.build()).join().getResults(0);
    }

    private void commitAsConsumerGroup(String group) {
        var commit = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetToCommit.newBuilder().setTopic(TOPIC));
        assertThat(fixture.cluster
                        .broker
                        .groups()
                        .commitOffsets(root(), commit.build())
                        .join()
                        .getResultsList())
                .noneMatch(CommittedOffset::hasError);
    }
}
