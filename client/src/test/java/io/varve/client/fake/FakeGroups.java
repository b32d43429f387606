// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;

import io.grpc.stub.StreamObserver;
import io.varve.client.TopicPartition;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DeleteOffsetsResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.RemoveMembersResponse;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import java.util.Collection;

/** The fake node's group service. Any node answers unary calls, as if it had forwarded them to the coordinator. */
final class FakeGroups extends GroupServiceGrpc.GroupServiceImplBase {
    private final FakeNode node;
    private final FakeCoordinator coordinator;

    FakeGroups(FakeNode node) {
        this.node = node;
        this.coordinator = node.cluster.coordinator();
    }

    @Override
    public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> answers) {
        return new StreamObserver<>() {
            @Override
            public void onNext(SessionRequest request) {
                synchronized (node.cluster) {
                    if (!node.frozen) {
                        coordinator.heartbeat(node.id, request.getHeartbeat(), answers);
                    }
                }
            }

            @Override
            public void onError(Throwable failure) {
                onCompleted();
            }

            @Override
            public void onCompleted() {
                synchronized (node.cluster) {
                    coordinator.ended(answers);
                }
            }
        };
    }

    @Override
    public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> answer) {
        synchronized (node.cluster) {
            Object result = coordinator.group(request.getGroup()).heartbeat(request);
            if (result instanceof Error error) {
                answer.onError(ErrorReasons.toStatus(error));
                return;
            }
            reply(answer, (HeartbeatResponse) result);
            coordinator.pushAssignments();
        }
    }

    @Override
    public void commitOffsets(CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> answer) {
        synchronized (node.cluster) {
            FakeGroup group = coordinator.group(request.getGroup());
            coordinator.commits.add(request);
            Error refusal = coordinator.commitRefusal();
            if (refusal == null) {
                refusal = group.refusal(request);
            }
            if (refusal != null) {
                answer.onError(ErrorReasons.toStatus(refusal));
                return;
            }
            CommitOffsetsResponse.Builder response = CommitOffsetsResponse.newBuilder();
            request.getOffsetsList().forEach(o -> {
                FakeCluster.FakeTopic topic = node.cluster.topic(o.getTopic());
                if (!o.getTopicId().isEmpty()
                        && (topic == null || !Uuids.toBytes(topic.id).equals(o.getTopicId()))) {
                    response.addResults(CommittedOffset.newBuilder()
                            .setTopic(o.getTopic())
                            .setPartition(o.getPartition())
                            .setError(ErrorReasons.error(
                                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID, "the topic was deleted")));
                    return;
                }
                if (o.getMetadata().length() > 4096) {
                    response.addResults(CommittedOffset.newBuilder()
                            .setTopic(o.getTopic())
                            .setPartition(o.getPartition())
                            .setError(ErrorReasons.error(
                                    ErrorReason.ERROR_REASON_OFFSET_METADATA_TOO_LARGE, "the metadata is too long")));
                    return;
                }
                CommittedOffset stored = CommittedOffset.newBuilder()
                        .setTopic(o.getTopic())
                        .setPartition(o.getPartition())
                        .setOffset(o.getOffset())
                        .setLeaderEpoch(o.getLeaderEpoch())
                        .setMetadata(o.getMetadata())
                        .build();
                Runnable change = () -> group.offsets.put(new TopicPartition(o.getTopic(), o.getPartition()), stored);
                if (request.getTransactionalId().isEmpty()) {
                    change.run();
                } else {
                    node.cluster.transactions().onCommit(request.getProducerId(), request.getProducerEpoch(), change);
                }
                response.addResults(stored);
            });
            reply(answer, response.build());
        }
    }

    @Override
    public void fetchOffsets(FetchOffsetsRequest request, StreamObserver<FetchOffsetsResponse> answer) {
        synchronized (node.cluster) {
            FakeGroup group = coordinator.group(request.getGroup());
            FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
            if (request.getPartitionsCount() == 0) {
                response.addAllOffsets(group.offsets.values());
            }
            for (PartitionName p : request.getPartitionsList()) {
                response.addOffsets(group.offsets.getOrDefault(
                        new TopicPartition(p.getTopic(), p.getPartition()),
                        CommittedOffset.newBuilder()
                                .setTopic(p.getTopic())
                                .setPartition(p.getPartition())
                                .setOffset(-1)
                                .build()));
            }
            reply(answer, response.build());
        }
    }

    @Override
    public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> answer) {
        ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
        synchronized (node.cluster) {
            coordinator.groups.forEach((id, group) -> {
                if (request.getStatesCount() == 0 || request.getStatesList().contains(state(group))) {
                    response.addGroupsBuilder()
                            .setGroup(id)
                            .setState(state(group))
                            .setType("consumer");
                }
            });
            Error refusal = coordinator.refusal(node.id);
            if (refusal != null) {
                response.addErrors(refusal);
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void describeGroups(DescribeGroupsRequest request, StreamObserver<DescribeGroupsResponse> answer) {
        DescribeGroupsResponse.Builder response = DescribeGroupsResponse.newBuilder();
        synchronized (node.cluster) {
            for (String id : request.getGroupsList()) {
                GroupDescription.Builder description =
                        response.addGroupsBuilder().setGroup(id);
                FakeGroup group = coordinator.groups.get(id);
                if (group == null) {
                    description.setError(unknown(id));
                    continue;
                }
                description.setState(state(group));
                group.memberIds().forEach(m -> description.addMembersBuilder().setMemberId(m));
                group.offsets.forEach((partition, offset) -> description
                        .addOffsetsBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setCommitted(offset.getOffset())
                        .setLag(request.getIncludeLag() ? lag(partition, offset) : -1));
            }
        }
        reply(answer, response.build());
    }

    private long lag(TopicPartition partition, CommittedOffset offset) {
        return node.required(partition.topic()).log(partition.partition()).endOffset() - offset.getOffset();
    }

    /** Supports only resets to an explicit offset. */
    @Override
    public void resetOffsets(ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> answer) {
        ResetOffsetsResponse.Builder response = ResetOffsetsResponse.newBuilder();
        synchronized (node.cluster) {
            response.setMembers(
                    coordinator.group(request.getGroup()).memberIds().size());
            for (OffsetReset reset : request.getResetsList()) {
                TopicPartition partition = new TopicPartition(reset.getTopic(), reset.getPartition());
                response.addResultsBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setOldOffset(coordinator.committed(request.getGroup(), partition))
                        .setNewOffset(reset.getOffset());
                if (!request.getDryRun()) {
                    coordinator.commit(request.getGroup(), partition, reset.getOffset());
                }
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void deleteOffsets(DeleteOffsetsRequest request, StreamObserver<DeleteOffsetsResponse> answer) {
        DeleteOffsetsResponse.Builder response = DeleteOffsetsResponse.newBuilder();
        synchronized (node.cluster) {
            for (PartitionName p : request.getPartitionsList()) {
                coordinator
                        .group(request.getGroup())
                        .offsets
                        .remove(new TopicPartition(p.getTopic(), p.getPartition()));
                response.addResultsBuilder().setTopic(p.getTopic()).setPartition(p.getPartition());
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void deleteGroups(DeleteGroupsRequest request, StreamObserver<DeleteGroupsResponse> answer) {
        DeleteGroupsResponse.Builder response = DeleteGroupsResponse.newBuilder();
        synchronized (node.cluster) {
            for (String id : request.getGroupsList()) {
                DeleteGroupResult.Builder result = response.addResultsBuilder().setGroup(id);
                FakeGroup group = coordinator.groups.get(id);
                if (group == null) {
                    result.setError(unknown(id));
                } else if (!group.memberIds().isEmpty()) {
                    result.setError(ErrorReasons.error(
                            ErrorReason.ERROR_REASON_NON_EMPTY_GROUP, "group " + id + " has members"));
                } else {
                    coordinator.groups.remove(id);
                }
            }
        }
        reply(answer, response.build());
    }

    @Override
    public void removeMembers(RemoveMembersRequest request, StreamObserver<RemoveMembersResponse> answer) {
        RemoveMembersResponse.Builder response = RemoveMembersResponse.newBuilder();
        synchronized (node.cluster) {
            Collection<String> members =
                    request.getMembersCount() > 0 ? request.getMembersList() : coordinator.members(request.getGroup());
            for (String member : members) {
                coordinator.expel(request.getGroup(), member);
                response.addResultsBuilder().setMember(member);
            }
        }
        reply(answer, response.build());
    }

    private static GroupState state(FakeGroup group) {
        return group.memberIds().isEmpty() ? GroupState.GROUP_STATE_EMPTY : GroupState.GROUP_STATE_STABLE;
    }

    private static Error unknown(String group) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND, "no group " + group);
    }
}
