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

/**
 * The state of this node that is not in the metadata image. The node implements this interface, and the broker calls it
 * on any thread. No method may block, and futures may complete on any thread. <i>Thread-safe.</i>
 */
public interface LocalNodeState {

    /** Returns the node ids of the metadata quorum's voters, as far as this node knows them. */
    Set<Integer> voters();

    /** Returns the nodes that may lead the quorum: its current voters, followed by the other configured voters. */
    List<Integer> voterCandidates();

    /** Returns this voter's view of the quorum. The future fails if this node is not a voter, or if its Raft server hangs. */
    CompletableFuture<DescribeQuorumResponse> quorum();

    /**
     * Changes the voters. The future fails with a {@link BrokerException}, whose reason is NOT_CONTROLLER if this node
     * does not lead the quorum.
     */
    CompletableFuture<ChangeVotersResponse> changeVoters(ChangeVotersRequest request);

    /**
     * Describes a partition that this node leads. For any other partition, the response has an error. The future never
     * fails.
     */
    CompletableFuture<InspectPartitionResponse> partition(UUID topicId, int partition);

    /** Returns a future that completes when this node's replicas have applied the metadata up to this index. */
    CompletableFuture<Void> whenApplied(long metadataIndex);

    /**
     * Returns how long this node has not followed the metadata quorum, or empty while it does. The age is zero for a node that is cut
     * off and cannot tell.
     */
    Optional<Duration> metadataAge();

    /** Returns this node's disk state, traffic and problems. */
    InspectDiskResponse report();

    /** Returns only the disk state. Unlike {@link #report}, this is cheap enough to call on an event loop. */
    NodeDisk disk();

    /** Returns the settings that this node was started with. */
    List<ConfigValue> settings();

    /** Returns the description of every setting that a node accepts. */
    List<ConfigKey> settingKeys();

    /** Returns the description of this node's certificate and of the CAs that it trusts. */
    NodeCertificate certificate();

    /** Returns the cluster time, in milliseconds since 1970 (K1). */
    long nowMillis();
}
