// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterClusterConfigsResponse;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.DescribeClusterConfigsRequest;
import io.varve.proto.v1.DescribeClusterConfigsResponse;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsRequest;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import io.varve.proto.v1.ListConfigKeysRequest;
import io.varve.proto.v1.ListConfigKeysResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.proto.v1.TopicConfigResult;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Describes and changes the configs of topics and of the cluster, and describes the settings of nodes. {@link AdminOperations} states the contract. */
public final class ConfigAdmin {

    private final AdminContext context;
    private final GroupConfigAdmin groups;
    private final AuditLog audit;
    private final ClusterConfigChanges clusterChanges;

    ConfigAdmin(AdminContext context, GroupConfigAdmin groups, AuditLog audit) {
        this.clusterChanges = new ClusterConfigChanges(context, audit);
        this.context = context;
        this.groups = groups;
        this.audit = audit;
    }

    GroupConfigAdmin groups() {
        return groups;
    }

    public DescribeTopicConfigsResponse describeTopicConfigs(Caller caller, DescribeTopicConfigsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("topics", request.getTopicsCount());
        MetadataImage image = context.image().get();
        var response = DescribeTopicConfigsResponse.newBuilder();
        request.getTopicsList().forEach(name -> response.addTopics(TopicConfigDescriptions.describe(image, name)));
        return response.build();
    }

    public CompletableFuture<AlterTopicConfigsResponse> alterTopicConfigs(
            Caller caller, AlterTopicConfigsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("changes", request.getChangesCount());
        Set<String> topics = new HashSet<>();
        for (TopicConfigChange change : request.getChangesList()) {
            if (!topics.add(change.getTopic())) {
                throw AdminErrors.invalid("the request names topic %s twice".formatted(change.getTopic()));
            }
        }
        return alteration(caller, request.getValidateOnly())
                .submit(request.getChangesList())
                .thenApply(results -> AlterTopicConfigsResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    public ItemBatch<TopicConfigChange, TopicConfigResult> alterEach(Caller caller, boolean validateOnly) {
        return new ItemBatch<>(
                caller,
                Operation.OPERATION_ALTER_CONFIGS,
                alteration(caller, validateOnly),
                TopicConfigChanges::failed);
    }

    private Authorized<List<TopicConfigChange>, List<TopicConfigResult>> alteration(
            Caller caller, boolean validateOnly) {
        return context.onCallThread(
                caller,
                changes -> Futures.all(changes.stream()
                        .map(change -> TopicConfigChanges.alter(context, caller, change, validateOnly)
                                .thenApply(result -> validateOnly ? result : audited(caller, result)))
                        .toList()));
    }

    private TopicConfigResult audited(Caller caller, TopicConfigResult result) {
        if (!result.hasError()) {
            audit.changed(
                    caller,
                    result.getConfigsList().stream()
                            .map(config ->
                                    config.getName() + "=" + config.getAfter() + " (was " + config.getBefore() + ")")
                            .collect(Collectors.joining(", ", "configs of topic " + result.getTopic() + ": ", "")));
        }
        return result;
    }

    public Authorized<DescribeNodeConfigsRequest, DescribeNodeConfigsResponse> nodeSettings(Caller caller) {
        caller.authorize(DescribeNodeConfigsRequest.getDefaultInstance());
        return context.onCallThread(caller, request -> {
            int node = AdminErrors.requireNode(context.image().get(), request.getNodeId(), "")
                    .id();
            return context.nodes()
                    .settings(node)
                    .thenApply(settings -> DescribeNodeConfigsResponse.newBuilder()
                            .setNodeId(node)
                            .addAllConfigs(ClusterConfigDescriptions.effective(
                                    context.image().get(), node, settings))
                            .build());
        });
    }

    public DescribeClusterConfigsResponse describeClusterConfigs(Caller caller, DescribeClusterConfigsRequest request) {
        caller.authorize(request);
        return ClusterConfigDescriptions.describe(context.image().get());
    }

    public Authorized<AlterClusterConfigsRequest, AlterClusterConfigsResponse> clusterConfigChanges(Caller caller) {
        caller.authorize(AlterClusterConfigsRequest.getDefaultInstance());
        return context.onCallThread(caller, request -> clusterChanges.alter(caller, request));
    }

    /** Wraps {@link PlacementAdmin#reassignments}, which authorizes the caller, so that Kafka's replication throttles apply. */
    public Authorized<AlterReassignmentsRequest, AlterReassignmentsResponse> withKafkaThrottles(
            Caller caller, Authorized<AlterReassignmentsRequest, AlterReassignmentsResponse> alter) {
        return context.onCallThread(caller, request -> KafkaThrottles.submit(context, caller, request, alter));
    }

    /** Applies the caller's changes of Kafka's replication throttles since this image to the reassignments in progress. */
    public CompletableFuture<?> followKafkaThrottles(Caller caller, MetadataImage before) {
        return context.whenApplied()
                .thenComposeAsync(applied -> KafkaThrottles.follow(context, caller, before), context.calls());
    }

    /** Needs no permission. */
    public ListConfigKeysResponse listConfigKeys(Caller caller, ListConfigKeysRequest request) {
        return ListConfigKeysResponse.newBuilder()
                .addAllTopicKeys(TopicConfigDescriptions.keys())
                .addAllClusterKeys(ClusterConfigDescriptions.keys())
                .addAllNodeKeys(context.local().settingKeys())
                .build();
    }

    /** Returns the image, if the caller may read the configs of this resource from it. The name of the cluster is ignored. */
    public MetadataImage imageForConfigs(Caller caller, Resource resource, String name) {
        require(caller, Operation.OPERATION_DESCRIBE_CONFIGS, resource, name);
        return context.image().get();
    }

    /** Authorizes a change to the configs of the cluster or of a group, before the listener decodes it. */
    public void authorizeAlter(Caller caller, Resource resource, String name) {
        require(caller, Operation.OPERATION_ALTER_CONFIGS, resource, name);
    }

    private static void require(Caller caller, Operation operation, Resource resource, String name) {
        caller.require(operation, resource, resource == Resource.RESOURCE_CLUSTER ? AccessControl.CLUSTER : name);
    }
}
