// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.grpc.MethodDescriptor;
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
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.ClusterMessages;
import io.varve.client.internal.messages.ConfigMessages;
import io.varve.client.internal.messages.GroupMessages;
import io.varve.client.internal.messages.MirrorMessages;
import io.varve.client.internal.messages.MqttMessages;
import io.varve.client.internal.messages.PlacementMessages;
import io.varve.client.internal.messages.QueueMessages;
import io.varve.client.internal.messages.RemoteMessages;
import io.varve.client.internal.messages.SchemaMessages;
import io.varve.client.internal.messages.TopicMessages;
import io.varve.client.internal.messages.TransactionMessages;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.TopicServiceGrpc;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@link Admin} over the topic and metadata services. <i>Thread-safe.</i> */
public final class GrpcAdmin implements Admin, AdminMessages {
    private final ClientContext context;

    public GrpcAdmin(ClientContext context) {
        this.context = context;
    }

    @Override
    public AdminCluster cluster() {
        return new GrpcCluster(context);
    }

    @Override
    public AdminConfigs configs() {
        return new GrpcConfigs(context);
    }

    @Override
    public AdminGroups groups() {
        return new GrpcGroups(context);
    }

    @Override
    public AdminPlacement placement() {
        return new GrpcPlacement(context);
    }

    @Override
    public AdminTransactions transactions() {
        return new GrpcTransactions(context);
    }

    @Override
    public AdminMqtt mqtt() {
        return new GrpcMqtt(context);
    }

    @Override
    public SchemaMessages schemaMessages() {
        return new SchemaMessages(context);
    }

    @Override
    public MqttMessages mqttMessages() {
        return new MqttMessages(context);
    }

    @Override
    public AdminMirrors mirrors() {
        return new GrpcMirrors(context);
    }

    @Override
    public AdminBackups backups() {
        return new GrpcBackups(context);
    }

    @Override
    public RemoteMessages remoteMessages() {
        return new RemoteMessages(context);
    }

    @Override
    public MirrorMessages mirrorMessages() {
        return new MirrorMessages(context, context.settings().requestTimeout());
    }

    @Override
    public AdminQueues queues() {
        return new GrpcQueues(context);
    }

    @Override
    public QueueMessages queueMessages() {
        return new QueueMessages(context);
    }

    @Override
    public TransactionMessages transactionMessages() {
        return new TransactionMessages(context);
    }

    @Override
    public PlacementMessages placementMessages() {
        return new PlacementMessages(context);
    }

    @Override
    public AccessMessages securityMessages() {
        return new AccessMessages(context);
    }

    @Override
    public TopicMessages topicMessages() {
        return new TopicMessages(context);
    }

    @Override
    public ClusterMessages clusterMessages() {
        return new ClusterMessages(context);
    }

    @Override
    public ConfigMessages configMessages() {
        return new ConfigMessages(context);
    }

    @Override
    public GroupMessages groupMessages() {
        return new GroupMessages(context);
    }

    @Override
    public CompletableFuture<CreateTopicResult> createTopic(NewTopic topic) {
        return context.toUser(
                create(List.of(topic), false), results -> Answers.single(results, CreateTopicResult::error));
    }

    @Override
    public CompletableFuture<List<CreateTopicResult>> createTopics(List<NewTopic> topics) {
        return context.toUser(create(topics, false));
    }

    @Override
    public CompletableFuture<List<CreateTopicResult>> validateTopics(List<NewTopic> topics) {
        return context.toUser(create(topics, true));
    }

    @Override
    public CompletableFuture<Void> createPartitions(String topic, int total) {
        CreatePartitionsRequest.Builder request = CreatePartitionsRequest.newBuilder();
        request.addTopicsBuilder().setName(topic).setPartitions(total);
        return context.toUser(topicMessages().createPartitions(request.build()), answer -> {
            CreatePartitionsResult result = Answers.sized(answer.getResultsList(), 1, "CreatePartitions")
                    .get(0);
            Answers.error(result.hasError(), result.getError()).ifPresent(Answers::raise);
            return null;
        });
    }

    @Override
    public CompletableFuture<Void> deleteTopic(String name) {
        return context.toUser(delete(List.of(name)), results -> {
            Answers.single(results, DeleteTopicResult::error);
            return null;
        });
    }

    @Override
    public CompletableFuture<List<DeleteTopicResult>> deleteTopics(List<String> names) {
        return context.toUser(delete(names));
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
        // Deleting before the same offset once more does no harm.
        return context.toUser(
                ask(TopicServiceGrpc.getDeleteRecordsMethod(), request.build(), true),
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
        return context.toUser(
                ask(TopicServiceGrpc.getListTopicsMethod(), request, true),
                answer -> answer.getTopicsList().stream().map(Answers::listing).toList());
    }

    @Override
    public CompletableFuture<TopicDescription> describeTopic(String name) {
        return context.toUser(describe(List.of(name)), topics -> Answers.single(topics, TopicDescription::error));
    }

    @Override
    public CompletableFuture<List<TopicDescription>> describeTopics(Collection<String> names) {
        return context.toUser(describe(names));
    }

    @Override
    public CompletableFuture<ClusterDescription> describeCluster() {
        return context.toUser(context.cluster().metadata(List.of()), Answers::cluster);
    }

    @Override
    public CompletableFuture<ServerInfo> serverInfo() {
        return context.toUser(
                ask(MetadataServiceGrpc.getGetServerInfoMethod(), GetServerInfoRequest.getDefaultInstance(), true),
                Answers::serverInfo);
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
        return ask(TopicServiceGrpc.getCreateTopicsMethod(), request.build(), validateOnly)
                .thenApply(answer -> Answers.sized(answer.getResultsList(), topics.size(), "CreateTopics").stream()
                        .map(Answers::created)
                        .toList());
    }

    private CompletableFuture<List<DeleteTopicResult>> delete(List<String> names) {
        DeleteTopicsRequest request =
                DeleteTopicsRequest.newBuilder().addAllNames(names).build();
        return ask(TopicServiceGrpc.getDeleteTopicsMethod(), request, false)
                .thenApply(answer -> Answers.sized(answer.getResultsList(), names.size(), "DeleteTopics").stream()
                        .map(Answers::deleted)
                        .toList());
    }

    private CompletableFuture<List<TopicDescription>> describe(Collection<String> names) {
        DescribeTopicsRequest request =
                DescribeTopicsRequest.newBuilder().addAllNames(names).build();
        return ask(TopicServiceGrpc.getDescribeTopicsMethod(), request, true)
                .thenApply(answer -> Answers.sized(answer.getTopicsList(), names.size(), "DescribeTopics").stream()
                        .map(Answers::description)
                        .toList());
    }

    private <Q, R> CompletableFuture<R> ask(MethodDescriptor<Q, R> method, Q question, boolean repeatable) {
        return context.cluster().askAny(method, question, repeatable);
    }
}
