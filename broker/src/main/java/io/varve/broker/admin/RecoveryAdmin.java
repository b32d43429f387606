// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import com.google.common.collect.Lists;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.command.CommandBody.AcknowledgedLoss;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AcceptLossRequest;
import io.varve.proto.v1.AcceptLossResponse;
import io.varve.proto.v1.AcknowledgeDataLossRequest;
import io.varve.proto.v1.AcknowledgeDataLossResponse;
import io.varve.proto.v1.DataLossNotice;
import io.varve.proto.v1.DataLossSelector;
import io.varve.proto.v1.ListDataLossRequest;
import io.varve.proto.v1.ListDataLossResponse;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.PlanRecoveryRequest;
import io.varve.proto.v1.PlanRecoveryResponse;
import io.varve.proto.v1.RecoverPartitionsRequest;
import io.varve.proto.v1.RecoverPartitionsResponse;
import io.varve.proto.v1.RecoveryResult;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs unclean elections and abandons lost offsets on request, and manages their data-loss notices. {@link AdminOperations} states the contract. */
public final class RecoveryAdmin {
    /** The most notices in one response. */
    private static final int MAX_NOTICES = 10_000;

    private final AdminContext context;

    RecoveryAdmin(AdminContext context) {
        this.context = context;
    }

    private record Notice(TopicImage topic, DataLoss loss) {}

    public CompletableFuture<PlanRecoveryResponse> planRecovery(Caller caller, PlanRecoveryRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("partitions", request.getPartitionsCount());
        return elections()
                .plan(request.getPartitionsList())
                .thenApply(plans ->
                        PlanRecoveryResponse.newBuilder().addAllPlans(plans).build());
    }

    public CompletableFuture<RecoverPartitionsResponse> recoverPartitions(
            Caller caller, RecoverPartitionsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("partitions", request.getPartitionsCount());
        return Futures.withBrokerErrors(elections().recover(context.controllerFor(caller), request.getPartitionsList()))
                .thenApply(results -> RecoverPartitionsResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    public CompletableFuture<AcceptLossResponse> acceptLoss(Caller caller, AcceptLossRequest request) {
        caller.authorize(request);
        var loss = new LossAcceptance(context.image().get(), context.peers(), request);
        return Futures.withBrokerErrors(loss.run(context.controllerFor(caller)::abandon));
    }

    /** Recovers as many partitions as an {@link ItemBatch} takes. An empty list means the partitions that have no leader. */
    public Authorized<List<PartitionRecovery>, List<RecoveryResult>> uncleanElections(Caller caller) {
        caller.authorize(RecoverPartitionsRequest.getDefaultInstance());
        Authorized<List<PartitionRecovery>, List<RecoveryResult>> recover =
                part -> Futures.withBrokerErrors(elections().recover(context.controllerFor(caller), part));
        return context.onCallThread(
                caller,
                partitions -> ItemBatch.inParts(
                        partitions.isEmpty() ? offline() : partitions, recover, UncleanElections::failed));
    }

    private UncleanElections elections() {
        return new UncleanElections(context.image().get(), context.peers());
    }

    private List<PartitionRecovery> offline() {
        return byName(context.image().get())
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> !partition.hasLeader())
                        .map(partition -> PartitionRecovery.newBuilder()
                                .setTopic(topic.name())
                                .setPartition(partition.partition())
                                .build()))
                .limit(ItemBatch.MAX_ITEMS)
                .toList();
    }

    public ListDataLossResponse listDataLoss(Caller caller, ListDataLossRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        List<Notice> notices = notices(image).toList();
        return ListDataLossResponse.newBuilder()
                .addAllNotices(describe(image, notices))
                .setTotal(notices.size())
                .build();
    }

    public CompletableFuture<AcknowledgeDataLossResponse> acknowledgeDataLoss(
            Caller caller, AcknowledgeDataLossRequest request) {
        caller.authorize(request);
        MetadataImage image = context.image().get();
        if (request.getAll() == (request.getSelectorsCount() > 0)) {
            throw AdminErrors.invalid("the request must either have selectors or set all");
        }
        List<Notice> notices = request.getAll() ? notices(image).toList() : selected(image, request.getSelectorsList());
        Controller controller = context.controllerFor(caller);
        var done = Futures.inOrder(
                Lists.partition(notices, AdminErrors.MAX_ITEMS), part -> controller.acknowledge(acknowledgement(part)));
        return Futures.withBrokerErrors(done)
                .thenApply(all -> AcknowledgeDataLossResponse.newBuilder()
                        .addAllNotices(describe(image, notices))
                        .setTotal(notices.size())
                        .build());
    }

    private static List<Notice> selected(MetadataImage image, List<DataLossSelector> selectors) {
        AdminErrors.requireItems("selectors", selectors.size());
        // Every topic has a partition 0, which is what a selector without a partition returns.
        selectors.forEach(one -> AdminErrors.requirePartition(image, one.getTopic(), one.getPartition()));
        Map<String, List<DataLossSelector>> byTopic =
                selectors.stream().collect(Collectors.groupingBy(DataLossSelector::getTopic));
        return notices(image)
                .filter(notice -> byTopic.getOrDefault(notice.topic().name(), List.of()).stream()
                        .anyMatch(one -> !one.hasPartition()
                                || one.getPartition() == notice.loss().partition()))
                .toList();
    }

    private static AcknowledgeDataLoss acknowledgement(List<Notice> notices) {
        return new AcknowledgeDataLoss(notices.stream()
                .map(one -> new AcknowledgedLoss(
                        one.topic().id(), one.loss().partition(), one.loss().leaderEpoch()))
                .toList());
    }

    private static Stream<Notice> notices(MetadataImage image) {
        return byName(image).flatMap(topic -> topic.dataLoss().values().stream().map(loss -> new Notice(topic, loss)));
    }

    private static Stream<TopicImage> byName(MetadataImage image) {
        return image.topics().all().stream().sorted(Comparator.comparing(TopicImage::name));
    }

    private static List<DataLossNotice> describe(MetadataImage image, List<Notice> notices) {
        return notices.stream()
                .limit(MAX_NOTICES)
                .map(notice -> describe(image, notice.topic(), notice.loss()))
                .toList();
    }

    private static DataLossNotice describe(MetadataImage image, TopicImage topic, DataLoss notice) {
        return DataLossNotice.newBuilder()
                .setTopic(topic.name())
                .setPartition(notice.partition())
                .setTimeMs(notice.timeMillis())
                .setLeader(notice.leader())
                .setLeaderEpoch(notice.leaderEpoch())
                .setElections(notice.elections())
                .setFirstOffsetAtRisk(notice.loss().firstOffsetAtRisk())
                .setLogEndOffset(notice.loss().logEndOffset())
                .setKnownLostRecords(notice.loss().knownLostRecords())
                .setAbandonedOffsets(notice.abandonedOffsets())
                .setLostAllReplicas(notice.lostAllReplicas(image, topic))
                .build();
    }
}
