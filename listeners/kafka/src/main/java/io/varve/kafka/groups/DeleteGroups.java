// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.broker.error.Futures;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.DeleteQueuesRequest;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;

/** Deletes groups that have no members. Deleting a share group deletes the whole queue (Q21). */
public record DeleteGroups(Broker broker) implements Handler<DeleteGroupsRequestData> {

    @Override
    public void handle(Call call, DeleteGroupsRequestData request) {
        call.answer(Futures.all(request.groupsNames().stream()
                        .distinct()
                        .map(group -> CompletableFuture.completedFuture(group)
                                .thenCompose(_ -> delete(call, group))
                                .exceptionally(failure -> new DeletableGroupResult()
                                        .setGroupId(group)
                                        .setErrorCode(Codes.error(failure).code())
                                        .setErrorMessage(Codes.describe(failure))))
                        .toList())
                .thenApply(results -> {
                    DeleteGroupsResponseData answer = new DeleteGroupsResponseData();
                    answer.results().addAll(results);
                    return answer;
                }));
    }

    private CompletableFuture<DeletableGroupResult> delete(Call call, String group) {
        return broker.groups()
                .forDelete(call.caller(), group)
                .write(group, KafkaOffsets.delete(GroupRequests.caller(call), group))
                .thenCompose(result ->
                        result.map(CompletableFuture::completedFuture).orElseGet(() -> deleteQueue(call, group)));
    }

    private CompletableFuture<DeletableGroupResult> deleteQueue(Call call, String queue) {
        var request = DeleteQueuesRequest.newBuilder().addQueues(queue).build();
        return broker.queues()
                .admin()
                .deleteQueues(call.caller(), request)
                .thenApply(response -> new DeletableGroupResult()
                        .setGroupId(queue)
                        .setErrorCode(Codes.code(response.getResults(0).getError()))
                        .setErrorMessage(Codes.message(response.getResults(0).getError())));
    }
}
