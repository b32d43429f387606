// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.MetadataServiceGrpc.getGetServerInfoMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getCreatePartitionsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getCreateTopicsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getDeleteRecordsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getDeleteTopicsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getDescribeTopicsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getListTopicsMethod;

import io.varve.client.Admin;
import io.varve.client.AdminBackups;
import io.varve.client.AdminCluster;
import io.varve.client.AdminConfigs;
import io.varve.client.AdminGroups;
import io.varve.client.AdminMirrors;
import io.varve.client.AdminMqtt;
import io.varve.client.AdminPlacement;
import io.varve.client.AdminQueues;
import io.varve.client.AdminTransactions;
import io.varve.client.ClusterDescription;
import io.varve.client.CreateTopicResult;
import io.varve.client.DeleteRecordsResult;
import io.varve.client.DeleteTopicResult;
import io.varve.client.Isolation;
import io.varve.client.ListedOffset;
import io.varve.client.NewTopic;
import io.varve.client.ServerInfo;
import io.varve.client.Start;
import io.varve.client.TopicDescription;
import io.varve.client.TopicListing;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.ListTopicsRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@link Admin} over the topic and metadata services. <i>Thread-safe.</i> */
public final class GrpcAdmin implements Admin, AdminMessages.Provider {
    private final ClientContext context;
    private final AdminMessages messages;

    public GrpcAdmin(ClientContext context) {
        this.context = context;
        this.messages = new AdminMessages(context);
    }

    @Override
    public AdminMessages messages() {
        return messages;
    }

    @Override
    public AdminCluster cluster() {
        return new GrpcCluster(messages);
    }

    @Override
    public AdminConfigs configs() {
        return new GrpcConfigs(messages);
    }

    @Override
    public AdminGroups groups() {
        return new GrpcGroups(messages);
    }

    @Override
    public AdminPlacement placement() {
        return new GrpcPlacement(messages);
    }

    @Override
    public AdminTransactions transactions() {
        return new GrpcTransactions(messages);
    }

    @Override
    public AdminMqtt mqtt() {
        return new GrpcMqtt(messages);
    }

    @Override
    public AdminMirrors mirrors() {
        return new GrpcMirrors(messages);
    }

    @Override
    public AdminBackups backups() {
        return new GrpcBackups(messages);
    }

    @Override
    public AdminQueues queues() {
        return new GrpcQueues(messages);
    }

    @Override
    public CompletableFuture<CreateTopicResult> createTopic(NewTopic topic) {
        return context.toUser(
                create(List.of(topic), false), results -> Answers.single(results, CreateTopicResult::error));
    }

    @Override
    public CompletableFuture<List<CreateTopicResult>> createTopics(List<NewTopic> topics) {
        return create(topics, false);
    }

    @Override
    public CompletableFuture<List<CreateTopicResult>> validateTopics(List<NewTopic> topics) {
        return create(topics, true);
    }

    @Override
    public CompletableFuture<Void> createPartitions(String topic, int total) {
        return createPartitions(topic, total, false);
    }

    @Override
    public CompletableFuture<Void> forceCreatePartitions(String topic, int total) {
        return createPartitions(topic, total, true);
    }

    private CompletableFuture<Void> createPartitions(String topic, int total, boolean force) {
        CreatePartitionsRequest.Builder request = CreatePartitionsRequest.newBuilder();
        request.addTopicsBuilder().setName(topic).setPartitions(total).setForce(force);
        return messages.call(getCreatePartitionsMethod(), request.build(), answer -> {
            CreatePartitionsResult result = Answers.sized(answer.getResultsList(), 1, "CreatePartitions")
                    .get(0);
            Answers.throwIf(result.hasError(), result.getError());
            return null;
        });
    }

    @Override
    public CompletableFuture<Void> deleteTopic(String name) {
        return context.toUser(deleteTopics(List.of(name)), results -> {
            Answers.single(results, DeleteTopicResult::error);
            return null;
        });
    }

    @Override
    public CompletableFuture<List<DeleteTopicResult>> deleteTopics(List<String> names) {
        DeleteTopicsRequest request =
                DeleteTopicsRequest.newBuilder().addAllNames(names).build();
        return messages.call(
                getDeleteTopicsMethod(),
                request,
                answer -> Answers.sized(answer.getResultsList(), names.size(), "DeleteTopics").stream()
                        .map(Answers::deleted)
                        .toList());
    }

    @Override
    public CompletableFuture<List<DeleteRecordsResult>> deleteRecords(Map<TopicPartition, Long> beforeOffsets) {
        DeleteRecordsRequest.Builder request = DeleteRecordsRequest.newBuilder();
        beforeOffsets.forEach((partition, offset) -> {
            if (offset < 0) {
                throw new IllegalArgumentException("cannot delete records of " + partition + " before offset " + offset
                        + ": the offset is negative");
            }
            request.addPartitionsBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition())
                    .setBeforeOffset(offset);
        });
        return messages.call(
                getDeleteRecordsMethod(),
                request.build(),
                answer -> Answers.sized(answer.getResultsList(), beforeOffsets.size(), "DeleteRecords").stream()
                        .map(Answers::trimmed)
                        .toList());
    }

    @Override
    public CompletableFuture<List<TopicListing>> listTopics() {
        return listTopics(false);
    }

    @Override
    public CompletableFuture<List<TopicListing>> listTopics(boolean includeInternal) {
        ListTopicsRequest request = ListTopicsRequest.newBuilder()
                .setIncludeInternal(includeInternal)
                .build();
        return messages.call(
                getListTopicsMethod(),
                request,
                answer -> answer.getTopicsList().stream().map(Answers::listing).toList());
    }

    @Override
    public CompletableFuture<TopicDescription> describeTopic(String name) {
        return context.toUser(describeTopics(List.of(name)), topics -> Answers.single(topics, TopicDescription::error));
    }

    @Override
    public CompletableFuture<List<TopicDescription>> describeTopics(Collection<String> names) {
        DescribeTopicsRequest request =
                DescribeTopicsRequest.newBuilder().addAllNames(names).build();
        return messages.call(
                getDescribeTopicsMethod(),
                request,
                answer -> Answers.sized(answer.getTopicsList(), names.size(), "DescribeTopics").stream()
                        .map(Answers::description)
                        .toList());
    }

    @Override
    public CompletableFuture<ClusterDescription> describeCluster() {
        return context.toUser(context.cluster().metadata(List.of()), Answers::cluster);
    }

    @Override
    public CompletableFuture<ServerInfo> serverInfo() {
        return messages.query(getGetServerInfoMethod(), Answers::serverInfo);
    }

    @Override
    public CompletableFuture<Map<TopicPartition, ListedOffset>> listOffsets(Map<TopicPartition, Start> positions) {
        return listOffsets(positions, Isolation.READ_UNCOMMITTED);
    }

    @Override
    public CompletableFuture<Map<TopicPartition, ListedOffset>> listOffsets(
            Map<TopicPartition, Start> positions, Isolation isolation) {
        return context.toUser(new OffsetLookup(context, isolation).find(positions));
    }

    private CompletableFuture<List<CreateTopicResult>> create(List<NewTopic> topics, boolean validateOnly) {
        CreateTopicsRequest.Builder request = CreateTopicsRequest.newBuilder().setValidateOnly(validateOnly);
        for (NewTopic topic : topics) {
            boolean byDefault = topic.partitions() == NewTopic.DEFAULT_PARTITIONS;
            io.varve.proto.v1.NewTopic.Builder item = request.addTopicsBuilder()
                    .setName(topic.name())
                    .setPartitions(byDefault ? 1 : topic.partitions())
                    .setPreferClusterPartitions(byDefault)
                    .setReplicationFactor(topic.replicationFactor())
                    .putAllConfigs(topic.configs());
            topic.assignments().forEach(replicas -> item.addAssignmentsBuilder().addAllReplicas(replicas));
        }
        return messages.call(
                getCreateTopicsMethod(),
                request.build(),
                answer -> Answers.sized(answer.getResultsList(), topics.size(), "CreateTopics").stream()
                        .map(Answers::created)
                        .toList());
    }
}
