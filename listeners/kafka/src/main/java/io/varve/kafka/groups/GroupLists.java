// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaPositions;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsResponse;

/** Groups for people: those that this node looks after. *Thread-safe.* */
public final class GroupLists {
    private final KafkaNode node;
    private final GroupCoordinator groups;

    public GroupLists(KafkaNode node) {
        this.node = node;
        this.groups = node.groups();
    }

    public void serve(Apis apis) {
        apis.serve(ApiKeys.LIST_GROUPS, 0, 5, this::list)
                .serve(ApiKeys.DESCRIBE_GROUPS, 0, 6, this::describe)
                .serve(ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1, this::describeNew)
                .serve(ApiKeys.DELETE_GROUPS, 0, 2, this::delete);
    }

    private void list(Call call, ListGroupsRequestData request) {
        List<CompletableFuture<List<ListGroupsResponseData.ListedGroup>>> parts = new ArrayList<>();
        for (int partition = 0; partition < GroupSettings.PARTITIONS; partition++) {
            if (leads(partition)) {
                parts.add(groups.read(partition, KafkaPositions.list(request)).exceptionally(GroupLists::notYet));
            }
        }
        call.answer(all(parts).thenApply(lists -> {
            ListGroupsResponseData answer = new ListGroupsResponseData();
            lists.forEach(some -> some.stream()
                    .filter(group ->
                            call.caller().sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, group.groupId()))
                    .forEach(answer.groups()::add));
            return answer;
        }));
    }

    /** A list that lacks the groups of a partition would look whole: who leads it but has not begun with it is asked again. */
    private static <T> T notYet(Throwable failure) {
        Errors error = Codes.error(failure);
        throw (error == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_LOAD_IN_PROGRESS : error)
                .exception(Codes.sentence(failure));
    }

    private boolean leads(int partition) {
        return node.image()
                .get()
                .topic(GroupCoordinator.TOPIC)
                .flatMap(topic -> topic.partition(partition))
                .map(PartitionImage::leader)
                .filter(leader -> leader == node.id())
                .isPresent();
    }

    private void describe(Call call, DescribeGroupsRequestData request) {
        call.answer(each(
                        call,
                        Operation.OPERATION_DESCRIBE,
                        request.groups(),
                        group -> groups.read(
                                        GroupSettings.partitionOf(group),
                                        KafkaPositions.describe(Members.caller(call), List.of(group)))
                                .thenApply(found -> found.get(0)),
                        (group, error) -> DescribeGroupsResponse.groupError(group, error))
                .thenApply(found -> {
                    if (request.includeAuthorizedOperations()) {
                        found.forEach(group ->
                                group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group.groupId())));
                    }
                    return new DescribeGroupsResponseData().setGroups(found);
                }));
    }

    private void describeNew(Call call, ConsumerGroupDescribeRequestData request) {
        call.answer(each(
                        call,
                        Operation.OPERATION_DESCRIBE,
                        request.groupIds(),
                        group -> group.isEmpty()
                                ? CompletableFuture.failedFuture(Errors.INVALID_GROUP_ID.exception())
                                : groups.read(
                                                GroupSettings.partitionOf(group),
                                                KafkaPositions.describeNew(List.of(group)))
                                        .thenApply(found -> visible(call, found.get(0))),
                        (group, error) -> new ConsumerGroupDescribeResponseData.DescribedGroup()
                                .setGroupId(group)
                                .setErrorCode(error.code()))
                .thenApply(found -> {
                    if (request.includeAuthorizedOperations()) {
                        found.forEach(group ->
                                group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group.groupId())));
                    }
                    return new ConsumerGroupDescribeResponseData().setGroups(found);
                }));
    }

    /** As Kafka has it: all of a group, or nothing. */
    private static ConsumerGroupDescribeResponseData.DescribedGroup visible(
            Call call, ConsumerGroupDescribeResponseData.DescribedGroup group) {
        boolean seesAll = group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        Stream.of(member.assignment(), member.targetAssignment())
                                .flatMap(some -> some.topicPartitions().stream())
                                .map(topic -> topic.topicName())))
                .allMatch(call.caller()::seesTopic);
        if (!seesAll) {
            throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
        }
        return group;
    }

    private void delete(Call call, DeleteGroupsRequestData request) {
        call.answer(each(
                        call,
                        Operation.OPERATION_DELETE,
                        request.groupsNames(),
                        group -> groups.write(group, KafkaPositions.delete(Members.caller(call), group))
                                .thenApply(found -> found.find(group).duplicate()),
                        (group, error) ->
                                new DeletableGroupResult().setGroupId(group).setErrorCode(error.code()))
                .thenApply(results -> {
                    DeleteGroupsResponseData answer = new DeleteGroupsResponseData();
                    answer.results().addAll(results);
                    return answer;
                }));
    }

    private interface Refusal<A> {
        A of(String group, Errors error);
    }

    private static <A> CompletableFuture<List<A>> each(
            Call call,
            Operation operation,
            List<String> ids,
            Function<String, CompletableFuture<A>> ask,
            Refusal<A> refusal) {
        return all(ids.stream()
                .distinct()
                .map(group -> AuthorizedOperations.mayGroup(call, operation, group)
                        ? ask.apply(group).exceptionally(failure -> refusal.of(group, Codes.error(failure)))
                        : CompletableFuture.completedFuture(refusal.of(group, Errors.GROUP_AUTHORIZATION_FAILED)))
                .toList());
    }

    private static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                .thenApply(done -> parts.stream().map(CompletableFuture::join).toList());
    }
}
