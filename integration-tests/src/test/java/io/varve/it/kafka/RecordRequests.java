// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;

/** Builds requests about partition 0 of a topic, and extracts that partition from their responses. Stateless. */
final class RecordRequests {
    private RecordRequests() {}

    /** A batch as Kafka's Java client writes it, with one record for each timestamp. */
    static ByteBuffer batch(Compression codec, long... timestamps) {
        SimpleRecord[] records = Arrays.stream(timestamps)
                .mapToObj(timestamp -> new SimpleRecord(timestamp, new byte[] {1}, new byte[20]))
                .toArray(SimpleRecord[]::new);
        return MemoryRecords.withRecords(codec, records).buffer();
    }

    /** An idempotent producer's batch of one record. */
    static ByteBuffer sequenced(long producerId, int sequence) {
        ByteBuffer batch = batch(Compression.NONE, System.currentTimeMillis());
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, sequence);
        return batch;
    }

    static ProduceRequestData produce(String topic, ByteBuffer batch) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(20_000);
        PartitionProduceData partition = new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch));
        request.topicData().add(new TopicProduceData().setName(topic).setPartitionData(List.of(partition)));
        return request;
    }

    static ProduceResponseData.PartitionProduceResponse produced(AbstractResponse response) {
        return ((ProduceResponseData) response.data())
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
    }

    static FetchRequestData fetch(String topic, long offset) {
        FetchPartition partition = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
        return new FetchRequestData()
                .setMinBytes(1)
                .setMaxWaitMs(20_000)
                .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(partition))));
    }

    static FetchResponseData.PartitionData fetched(AbstractResponse response) {
        return ((FetchResponseData) response.data())
                .responses()
                .get(0)
                .partitions()
                .get(0);
    }

    static ListOffsetsRequestData listOffset(String topic, long timestamp) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(timestamp)))));
    }

    static ListOffsetsResponseData.ListOffsetsPartitionResponse listed(AbstractResponse response) {
        return ((ListOffsetsResponseData) response.data())
                .topics()
                .get(0)
                .partitions()
                .get(0);
    }
}
