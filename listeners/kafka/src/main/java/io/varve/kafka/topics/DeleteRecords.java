// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.DeleteRecordsResult;
import io.varve.proto.v1.RecordsToDelete;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;

/** Deletes the records before an offset. */
public record DeleteRecords(Broker broker) implements Handler<DeleteRecordsRequestData> {

    @Override
    public void handle(Call call, DeleteRecordsRequestData request) {
        DeleteRecordsResponseData answer = new DeleteRecordsResponseData();
        var batch = broker.admin().topics().deleteRecordsOfEach(call.caller());
        for (DeleteRecordsTopic topic : request.topics()) {
            try {
                Consumer<RecordsToDelete> items = batch.forTopic(topic.name());
                topic.partitions()
                        .forEach(partition -> items.accept(RecordsToDelete.newBuilder()
                                .setTopic(topic.name())
                                .setPartition(partition.partitionIndex())
                                .setBeforeOffset(partition.offset())
                                .build()));
            } catch (BrokerException denied) {
                topic.partitions()
                        .forEach(partition ->
                                add(answer, topic.name(), partition.partitionIndex(), -1, Codes.code(denied.error())));
            }
        }
        call.answer(batch.submit().thenApply(results -> {
            for (DeleteRecordsResult result : results) {
                add(
                        answer,
                        result.getTopic(),
                        result.getPartition(),
                        result.getLogStartOffset(),
                        Codes.code(result.getError()));
            }
            return answer;
        }));
    }

    private static void add(DeleteRecordsResponseData answer, String name, int partition, long start, short code) {
        DeleteRecordsTopicResult topic = answer.topics().find(name);
        if (topic == null) {
            topic = new DeleteRecordsTopicResult().setName(name);
            answer.topics().add(topic);
        }
        topic.partitions()
                .add(new DeleteRecordsPartitionResult()
                        .setPartitionIndex(partition)
                        .setLowWatermark(start)
                        .setErrorCode(code));
    }
}
