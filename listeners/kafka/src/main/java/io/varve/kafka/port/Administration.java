// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.port;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResponse;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResponse;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DeleteTopicsResponse;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.NodeDisk;
import java.util.concurrent.CompletableFuture;

/**
 * The services that administer the cluster, the same for every protocol. *Thread-safe*, never blocking. A future fails with a {@link BrokerException}
 * when nothing at all could be done.
 */
public interface Administration {

    /** The same in the name of somebody who was found to have the right: the metadata log says who it was. */
    Administration by(Caller who);

    CompletableFuture<CreateTopicsResponse> createTopics(CreateTopicsRequest request);

    CompletableFuture<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request);

    CompletableFuture<CreatePartitionsResponse> createPartitions(CreatePartitionsRequest request);

    CompletableFuture<AlterReassignmentsResponse> alterReassignments(AlterReassignmentsRequest request);

    CompletableFuture<DeleteRecordsResponse> deleteRecords(DeleteRecordsRequest request);

    CompletableFuture<AlterTopicConfigsResponse> alterConfigs(AlterTopicConfigsRequest request);

    CompletableFuture<DescribeNodeConfigsResponse> nodeConfigs(DescribeNodeConfigsRequest request);

    CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request);

    CompletableFuture<DescribeQuorumResponse> quorum();

    CompletableFuture<Void> changeSecurity(CommandBody.OfSecurity what);

    /** This node's own. */
    NodeDisk disk();
}
