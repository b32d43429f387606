// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import io.varve.broker.error.BrokerException;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.ConfigKey;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.NodeCertificate;
import io.varve.proto.v1.NodeDisk;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The state of this node outside the metadata image. The node implements it. No method blocks. <i>Thread-safe.</i> */
public interface LocalNodeState {

    /** The ids of the metadata quorum's voters, as far as this node knows them. */
    Set<Integer> voters();

    /** The nodes that may lead the quorum: its voters, then the other configured voters. */
    List<Integer> voterCandidates();

    /** The quorum as this node's voter sees it. Fails if this node has no vote. */
    CompletableFuture<DescribeQuorumResponse> quorum();

    /** Changes the voters. Fails with a {@link BrokerException}, whose reason is NOT_CONTROLLER unless this node leads the quorum. */
    CompletableFuture<ChangeVotersResponse> changeVoters(ChangeVotersRequest request);

    /** Describes a partition that this node leads. For any other partition, the response has an error. Never fails. */
    CompletableFuture<InspectPartitionResponse> partition(UUID topicId, int partition);

    /** Completes when this node's replicas have applied the metadata up to this index. */
    CompletableFuture<Void> whenApplied(long metadataIndex);

    /** How long this node has had no contact with the metadata quorum; empty while it has contact. */
    Optional<Duration> metadataAge();

    /** The disk, the traffic and the problems of this node. */
    InspectDiskResponse report();

    /** The disk alone, which is cheap enough for an event loop. */
    NodeDisk disk();

    /** The settings that this node was started with. */
    List<ConfigValue> settings();

    /** Every setting that a node accepts. */
    List<ConfigKey> settingKeys();

    NodeCertificate certificate();
}
