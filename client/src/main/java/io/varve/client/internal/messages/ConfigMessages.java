// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.AlterClusterConfigsResponse;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.DescribeClusterConfigsRequest;
import io.varve.proto.v1.DescribeClusterConfigsResponse;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeTopicConfigsRequest;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import io.varve.proto.v1.ListConfigKeysRequest;
import io.varve.proto.v1.ListConfigKeysResponse;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The calls of the config service that operators make, see {@code config_service.proto}. <i>Thread-safe.</i> */
public final class ConfigMessages {
    private final MessageCalls calls;

    public ConfigMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<DescribeTopicConfigsResponse> describeTopics(Collection<String> topics) {
        return calls.question(
                ConfigServiceGrpc.getDescribeTopicConfigsMethod(),
                DescribeTopicConfigsRequest.newBuilder().addAllTopics(topics).build());
    }

    public CompletableFuture<AlterTopicConfigsResponse> alterTopics(AlterTopicConfigsRequest request) {
        return request.getValidateOnly()
                ? calls.question(ConfigServiceGrpc.getAlterTopicConfigsMethod(), request)
                : calls.change(ConfigServiceGrpc.getAlterTopicConfigsMethod(), request);
    }

    public CompletableFuture<DescribeNodeConfigsResponse> describeNode(int nodeId) {
        return calls.question(
                ConfigServiceGrpc.getDescribeNodeConfigsMethod(),
                DescribeNodeConfigsRequest.newBuilder().setNodeId(nodeId).build());
    }

    public CompletableFuture<DescribeClusterConfigsResponse> describeCluster() {
        return calls.question(
                ConfigServiceGrpc.getDescribeClusterConfigsMethod(),
                DescribeClusterConfigsRequest.getDefaultInstance());
    }

    public CompletableFuture<AlterClusterConfigsResponse> alterCluster(AlterClusterConfigsRequest request) {
        return request.getValidateOnly()
                ? calls.question(ConfigServiceGrpc.getAlterClusterConfigsMethod(), request)
                : calls.change(ConfigServiceGrpc.getAlterClusterConfigsMethod(), request);
    }

    public CompletableFuture<ListConfigKeysResponse> keys() {
        return calls.question(ConfigServiceGrpc.getListConfigKeysMethod(), ListConfigKeysRequest.getDefaultInstance());
    }
}
