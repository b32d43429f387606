// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.ReplicaAssignment;
import java.util.List;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;

/** Adds partitions to topics. */
public final class CreatePartitions implements Handler<CreatePartitionsRequestData> {
    private final KafkaNode node;

    public CreatePartitions(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, CreatePartitionsRequestData request) {
        if (request.topics().isEmpty()) {
            call.answer(new CreatePartitionsResponseData());
            return;
        }
        CreatePartitionsRequest wanted = CreatePartitionsRequest.newBuilder()
                .addAllTopics(
                        request.topics().stream().map(CreatePartitions::wanted).toList())
                .setValidateOnly(request.validateOnly())
                .build();
        call.answer(node.administration()
                .by(call.permissions())
                .createPartitions(wanted)
                .thenApply(done -> new CreatePartitionsResponseData()
                        .setResults(done.getResultsList().stream()
                                .map(CreatePartitions::result)
                                .toList())));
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
