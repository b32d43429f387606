// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.ReplicaAssignment;
import java.util.List;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;

/** Adds partitions to topics. */
public record CreatePartitions(Broker broker) implements Handler<CreatePartitionsRequestData> {

    @Override
    public void handle(Call call, CreatePartitionsRequestData request) {
        CreatePartitionsResponseData answer = new CreatePartitionsResponseData();
        var batch = broker.admin().topics().extendEach(call.caller(), request.validateOnly());
        for (CreatePartitionsTopic topic : request.topics()) {
            try {
                batch.forTopic(topic.name()).accept(wanted(topic));
            } catch (BrokerException denied) {
                answer.results()
                        .add(new CreatePartitionsTopicResult()
                                .setName(topic.name())
                                .setErrorCode(Codes.error(denied).code()));
            }
        }
        call.answer(batch.submit().thenApply(results -> {
            results.forEach(result -> answer.results()
                    .add(new CreatePartitionsTopicResult()
                            .setName(result.getName())
                            .setErrorCode(Codes.code(result.getError()))
                            .setErrorMessage(Codes.message(result.getError()))));
            return answer;
        }));
    }

    private static MorePartitions wanted(CreatePartitionsTopic topic) {
        MorePartitions.Builder more =
                MorePartitions.newBuilder().setName(topic.name()).setPartitions(topic.count());
        List<CreatePartitionsAssignment> assignments = topic.assignments();
        if (assignments != null) {
            assignments.forEach(
                    one -> more.addAssignments(ReplicaAssignment.newBuilder().addAllReplicas(one.brokerIds())));
        }
        return more.build();
    }
}
