// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReplicaAssignment;
import java.util.List;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Adds partitions to topics. */
public final class CreatePartitions implements Handler<CreatePartitionsRequestData> {
    private final KafkaNode node;

    public CreatePartitions(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, CreatePartitionsRequestData request) {
        CreatePartitionsResponseData answer = new CreatePartitionsResponseData();
        CreatePartitionsRequest.Builder wanted =
                CreatePartitionsRequest.newBuilder().setValidateOnly(request.validateOnly());
        for (CreatePartitionsTopic topic : request.topics()) {
            if (AuthorizedOperations.mayTopic(call, Operation.OPERATION_ALTER, topic.name())) {
                wanted.addTopics(wanted(topic));
            } else {
                answer.results()
                        .add(new CreatePartitionsTopicResult()
                                .setName(topic.name())
                                .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
            }
        }
        if (wanted.getTopicsCount() == 0) {
            call.answer(answer);
            return;
        }
        call.answer(node.administration()
                .by(call.caller())
                .createPartitions(wanted.build())
                .thenApply(done -> {
                    done.getResultsList().forEach(result -> answer.results().add(result(result)));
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

    private static CreatePartitionsTopicResult result(CreatePartitionsResult done) {
        CreatePartitionsTopicResult result = new CreatePartitionsTopicResult().setName(done.getName());
        return done.hasError()
                ? result.setErrorCode(Codes.of(done.getError()).code()).setErrorMessage(Codes.sentence(done.getError()))
                : result;
    }
}
