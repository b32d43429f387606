// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import com.google.common.net.HostAndPort;
import io.varve.broker.Broker;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumRole;
import java.util.List;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ListenerCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Describes the metadata quorum as one partition with a leader, which is how Kafka's clients know it. */
public record DescribeQuorum(Broker broker) implements Handler<DescribeQuorumRequestData> {
    private static final short WITH_NODES = 2; // from this version on
    private static final long UNKNOWN = -1;
    private static final String LISTENER = "CONTROLLER";

    @Override
    public void handle(Call call, DescribeQuorumRequestData request) {
        var describe = broker.admin().cluster().quorumDescription(call.caller());
        if (request.topics().stream().anyMatch(topic -> !topic.topicName().equals(Topic.CLUSTER_METADATA_TOPIC_NAME))) {
            call.answer(
                    DescribeQuorumRequest.getPartitionLevelErrorResponse(request, Errors.UNKNOWN_TOPIC_OR_PARTITION));
            return;
        }
        call.answer(describe.submit(io.varve.proto.v1.DescribeQuorumRequest.getDefaultInstance())
                .thenApply(quorum -> {
                    if (quorum.hasError() || quorum.getLeader() == 0) {
                        // Clients do not retry this code, so the operator learns of the problem at once.
                        return new DescribeQuorumResponseData()
                                .setErrorCode(Errors.BROKER_NOT_AVAILABLE.code())
                                .setErrorMessage(
                                        quorum.hasError()
                                                ? Codes.describe(quorum.getError())
                                                : "the metadata quorum has no leader: fewer than a majority of its voters are reachable");
                    }
                    boolean withNodes = call.version() >= WITH_NODES;
                    DescribeQuorumResponseData answer = new DescribeQuorumResponseData()
                            .setErrorMessage(null)
                            .setTopics(List.of(new TopicData()
                                    .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                                    .setPartitions(List.of(partition(quorum, withNodes)))));
                    if (withNodes) {
                        quorum.getMembersList().stream()
                                .filter(member -> !member.getAddress().isEmpty())
                                .forEach(member -> answer.nodes().add(address(member)));
                    }
                    return answer;
                }));
    }

    private PartitionData partition(DescribeQuorumResponse quorum, boolean withDirectories) {
        return new PartitionData()
                .setErrorMessage(null)
                .setLeaderId(quorum.getLeader())
                .setLeaderEpoch((int) Math.min(Integer.MAX_VALUE, quorum.getTerm()))
                .setHighWatermark(quorum.getCommitIndex() + 1)
                .setCurrentVoters(members(quorum, false, withDirectories))
                .setObservers(members(quorum, true, withDirectories));
    }

    private List<ReplicaState> members(DescribeQuorumResponse quorum, boolean observers, boolean withDirectories) {
        MetadataImage image = broker.image().get();
        long now = broker.data().clock().currentTimeMillis();
        return quorum.getMembersList().stream()
                .filter(member -> observers == (member.getRole() == QuorumRole.QUORUM_ROLE_OBSERVER))
                .map(member -> {
                    ReplicaState state = state(member, now);
                    if (withDirectories) {
                        image.broker(member.getNodeId())
                                .ifPresent(node -> state.setReplicaDirectoryId(
                                        Ids.kafka(node.identity().directoryId())));
                    }
                    return state;
                })
                .toList();
    }

    private static ReplicaState state(QuorumMember member, long now) {
        long lastContactMillis = member.getLastContactMs() < 0 ? UNKNOWN : now - member.getLastContactMs();
        return new ReplicaState()
                .setReplicaId(member.getNodeId())
                .setLogEndOffset(member.getMatchIndex() < 0 ? UNKNOWN : member.getMatchIndex() + 1)
                .setLastFetchTimestamp(lastContactMillis)
                .setLastCaughtUpTimestamp(member.getLag() == 0 ? lastContactMillis : UNKNOWN);
    }

    private static Node address(QuorumMember member) {
        HostAndPort address = HostAndPort.fromString(member.getAddress());
        ListenerCollection listeners = new ListenerCollection();
        listeners.add(
                new Listener().setName(LISTENER).setHost(address.getHost()).setPort(address.getPort()));
        return new Node().setNodeId(member.getNodeId()).setListeners(listeners);
    }
}
